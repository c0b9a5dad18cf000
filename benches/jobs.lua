-- A load for wrk on the services in `durable-peers`. With an argument, each request runs a new job whose
-- key starts with that argument. Otherwise it increments one of 100 counters.
local prefix, sent = nil, 0

function init(args)
  prefix = args[1]
end

function request()
  sent = sent + 1
  return wrk.format("POST", prefix and "/Job/" .. prefix .. sent .. "/run" or "/Counter/" .. sent % 100 .. "/add")
end
