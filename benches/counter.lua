-- A load for wrk on the example `counter`. With the argument `keys`, each request has an idempotency key.
local run, sent, has_keys = os.time(), 0, false

function init(args)
  has_keys = args[1] == "keys"
end

function request()
  sent = sent + 1
  local headers = has_keys and { ["Idempotency-Key"] = run .. "-" .. sent } or {}
  return wrk.format("POST", "/counters/" .. math.random(1000), headers)
end
