"""Routes IPv4 packets between TUN devices, late and at a limited rate, on kernels with or without netem.

Arguments: the number of devices, the one-way delay in milliseconds, and each device's upload in Mbit/s.
Device `wireN` gets the packets whose destination ends in N + 1. It prints a line once they exist, and ends with its standard input.
"""

import fcntl
import heapq
import os
import select
import struct
import sys
import time

TUNSETIFF = 0x400454CA
TUN_WITHOUT_HEADER = 0x1001
LAST_DESTINATION_BYTE = 19
IP_VERSION = 4


def main(count: int, delay_ms: int, megabits: int) -> None:
    devices = [os.open("/dev/net/tun", os.O_RDWR) for _ in range(count)]
    for index, device in enumerate(devices):
        fcntl.ioctl(device, TUNSETIFF, struct.pack("16sH22x", f"wire{index}".encode(), TUN_WITHOUT_HEADER))
    print("ready", flush=True)
    busy_until = dict.fromkeys(devices, 0.0)
    travelling: list[tuple[float, int, bytes]] = []
    while True:
        wait = max(0, travelling[0][0] - time.monotonic()) if travelling else None
        for device in select.select([sys.stdin.fileno(), *devices], [], [], wait)[0]:
            if device not in devices:
                return
            packet = os.read(device, 65_536)
            target = packet[LAST_DESTINATION_BYTE] - 1
            if packet[0] >> 4 == IP_VERSION and 0 <= target < count:
                busy_until[device] = max(busy_until[device], time.monotonic()) + 8e-6 * len(packet) / megabits
                heapq.heappush(travelling, (busy_until[device] + delay_ms / 1000, devices[target], packet))
        while travelling and travelling[0][0] <= time.monotonic():
            os.write(*heapq.heappop(travelling)[1:])


main(*map(int, sys.argv[1:]))
