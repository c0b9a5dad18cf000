# Messages that have been reworded since a release. `.ci/released-programs` replaces them in the
# release's tests, so that those tests still check everything else.
s/all stayed well, but nobody felt"/the steady state held, but nothing was affected by"/
s/"nothing was broken"/"no fault was injected"/
s/"No weak place was found/"No audit findings/
s/"One weak place"/"One audit finding"/
s/"nothing is answered at the seeds"/"the seeds do not respond"/
s/"it is not known where the node is"/"the address of the node is unknown"/
s/"no certificate of an authority"/"no CA certificate"/
s/"felt \([01]\) times"/"had an effect \1 times"/
s/"somebody has ended it; felt "/"it was ended on request; had an effect "/
s/"its time was over"/"it has expired"/
s/"nobody has renewed it"/"it was not renewed"/
s/"Its siblings go on"/"Its siblings keep running"/
s/"in a circle"/"in a cycle"/
s/restarted when database is there"/restarted when database is available"/
s/cache begins anew: /cache is recycled: /
s/was stopped, but ended otherwise/was stopped, but exited abnormally/
s/"for: say how long"/"for: set its duration"/
s/"stands still for \(5\|10\) s"/"this process for \1 s"/
s/which it got when nobody had it/assigned when it had no owner/
s/ is no key of counters/ is not a valid key of counters/
s/ is no key of puppets/ is not a valid key of puppets/
s/0 awake, 0 of them wait/0 active, 0 of them wait/
s/"\(carts: 1\|5001\) awake"/"\1 active"/
s/before all voters are there, and/before all voters are reachable, and/
s/had an effect 1 times"/had an effect 1 time"/
s/of 1 journals"/of 1 journal "/
s/"1 leases, 1 entries"/"1 lease, 1 entry"/
s/: shard 386 of 4096, in /: in /
s/: shard {shard} of 4096, which is not in this process/: not in this process/
s/: shard {shard} is in range /: range /
s/käse; rm: shard "/käse; rm: in "/

# The package `shared` enables `s3`, which 0.1.1 did not have. That links serde_json, whose comparisons
# with integers make the type of this empty array ambiguous.
s/(receiver.numbers(), \[\],/(receiver.numbers(), [0u64; 0],/

# The result of a reload now also lists the changes that need a restart.
s/assert_eq!(said, change);/assert!(said.starts_with(change));/

# The error now names the entry of the table that is not a string.
/values = { a = 1 }",$/{
n
s/"metadata.values"/"metadata.values.a"/
n
s/"a table of strings"/"a string"/
}

# An exit during a stop now names the message that the actor was handling, as other exits do.
s/\(slow was stopped, but exited abnormally: killed\)"/\1; it was handling busy"/

# Cargo now stores a test three directories deeper.
s/test\.ancestors()\.nth(2)/test.ancestors().nth(5)/

# Rust and the crate `http` have changed these since.
s/as_ever.contains("tokio::")/as_ever.contains("::runtime::task::")/
s/contains("out of range"), "{error}"/contains("too large") || error.contains("out of range"), "{error}"/
s/header("Idempotency-Key", \*value)/header("Idempotency-Key", value.as_bytes())/
