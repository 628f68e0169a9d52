"""writer.py rabbitmq|redis LOG: writes numbered items, and logs the acknowledged ones. Without LOG, prints the stored items.

The writer connects only to the service's name, and knows nothing about members or Sentinel.
"""

import itertools
import socket
import sys
import time


class RabbitMq:
    def __init__(self):
        import pika

        self.properties = pika.BasicProperties(delivery_mode=2)
        self.channel = pika.BlockingConnection(pika.ConnectionParameters("server", socket_timeout=3)).channel()
        self.channel.queue_declare("items", durable=True, arguments={"x-queue-type": "quorum"})
        self.channel.confirm_delivery()

    def write(self, item):
        self.channel.basic_publish("", "items", item, self.properties, mandatory=True)

    def read(self):
        count = self.channel.queue_declare("items", passive=True).method.message_count
        return [body for _, _, body in itertools.islice(self.channel.consume("items", auto_ack=True), count)]


class Redis:
    def __init__(self):
        import redis

        self.client = redis.Redis("server", socket_connect_timeout=3, single_connection_client=True)

    def write(self, item):
        self.client.rpush("items", item)
        if self.client.wait(1, 3000) < 1:
            raise TimeoutError("no replica has the item")

    def read(self):
        return self.client.lrange("items", 0, -1)


connect = {"rabbitmq": RabbitMq, "redis": Redis}[sys.argv[1]]
if len(sys.argv) == 2:
    print("\n".join(item.decode() for item in connect().read()))
    sys.exit()

log, connection, run = open(sys.argv[2], "a", buffering=1), None, f"{socket.gethostname()}-{time.time_ns()}"
for number in itertools.count():
    try:
        connection = connection or connect()
        connection.write(f"{run}-{number}")
        print(round(time.time() * 1000), f"{run}-{number}", file=log)
    except Exception as error:
        print(repr(error), flush=True)
        connection = None
    time.sleep(0.2)
