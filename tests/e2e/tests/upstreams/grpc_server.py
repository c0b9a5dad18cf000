"""A server of gRPC's reference implementation, with the methods of the standard health service.

The name of the service in a request is a command:

    effects             returns the number of effects since the last such request, as the status
    slow                returns after half a second
    handle CODE DELAY   has an effect, and fails with this code and this `grpc-retry-pushback-ms`
    refuse CODE DELAY   fails in the same way, without an effect

A delay of `none` is not sent. The server prints its port, and exits when its input is closed.
"""

import sys
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor

import grpc

effects: list[str] = []


def check(request: bytes, context: grpc.ServicerContext) -> bytes:
    # Protocol Buffers writes a tag and a length before the name.
    verb, *arguments = request[2:].decode().split()
    if verb == "effects":
        count = len(effects)
        effects.clear()
        return bytes([0x08, count])
    if verb == "slow":
        time.sleep(0.5)
        return b""

    code, delay = arguments
    if verb == "handle":
        effects.append(code)
    if delay != "none":
        context.set_trailing_metadata([("grpc-retry-pushback-ms", delay)])
    context.set_code(next(status for status in grpc.StatusCode if status.value[0] == int(code)))
    return b""


def watch(_request: bytes, _context: grpc.ServicerContext) -> Iterator[bytes]:
    for _ in range(10):
        yield b""
        time.sleep(0.4)


methods = {
    "Check": grpc.unary_unary_rpc_method_handler(check),
    "Watch": grpc.unary_stream_rpc_method_handler(watch),
}
service = grpc.method_handlers_generic_handler("grpc.health.v1.Health", methods)
server = grpc.server(ThreadPoolExecutor(max_workers=64), handlers=[service])
port = server.add_insecure_port("127.0.0.1:0")
server.start()
print(port, flush=True)
sys.stdin.read()
server.stop(grace=None)
