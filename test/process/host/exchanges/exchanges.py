"""
Plays both ends of TCP connections, directly and through a gate, and prints what the end that stays has seen.
Node's sockets can't do this, because they drop what they have received when a write fails.
"""
import hashlib, json, random, socket, struct, sys
from concurrent.futures import ThreadPoolExecutor

socket.setdefaulttimeout(30)
listener = socket.create_server(("127.0.0.1", 0))
print(listener.getsockname()[1], flush=True)
gate, exchanges = json.loads(input())
beside = ThreadPoolExecutor()


def receive(end, most=sys.maxsize):
    data, ending = b"", "open"
    try:
        while len(data) < most and ending == "open":
            part = end.recv(min(most - len(data), 1 << 20))
            data += part
            ending = "open" if part else "ended"
    except ConnectionResetError:
        ending = "reset"
    return [len(data), hashlib.sha256(data).hexdigest()[:8], ending]


def upload(end):
    try:
        for _ in range(10_000):
            end.sendall(bytes(100_000))
    except ConnectionError:
        return "refused"


def play(host, turns, leaver, other, lastBytes, ending):
    data = random.Random(lastBytes).randbytes
    with socket.create_connection((host, listener.getsockname()[1])) as client, listener.accept()[0] as server:
        ends, seen = [client, server], []
        for end in ends:
            end.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)

        def send(sender, size):
            sent = beside.submit(ends[sender].sendall, data(size))
            seen.append(receive(ends[1 - sender], size))
            sent.result()

        for sender, size in turns:
            send(sender, size)
        leaves, stays = ends[leaver], ends[1 - leaver]
        if other == "half-closes":
            stays.shutdown(socket.SHUT_WR)
            seen.append(receive(leaves))
        if other == "uploads":
            uploaded = beside.submit(upload, stays)
            receive(leaves, 50_000)
        if other == "is unread":
            stays.sendall(b"unread")
            leaves.recv(1, socket.MSG_PEEK)
        leaves.sendall(data(lastBytes))
        if ending == "half-close":
            leaves.shutdown(socket.SHUT_WR)
            seen.append(receive(stays))
            if other == "listens":
                send(1 - leaver, 100_000)
        if ending == "reset":
            leaves.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
        leaves.close()
        if other == "uploads":
            seen.append(uploaded.result())
        return seen + [receive(stays)]


print(json.dumps([[play(host, **exchange) for host in ("127.0.0.1", gate)] for exchange in exchanges]))
