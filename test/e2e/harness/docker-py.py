"""Asks the swarm at argv[1] as the holder of the folder argv[2], through docker-py, and prints what happened as JSON."""

import json
import sys

import docker
from docker.errors import APIError


def outcome(change):
    try:
        change()
    except APIError as error:
        return error.explanation
    return "done"


def label(node):
    spec = node.attrs["Spec"]
    node.update({**spec, "Labels": {**spec.get("Labels", {}), "by": "docker-py"}})


url, folder = sys.argv[1:]
files = (f"{folder}/cert.pem", f"{folder}/key.pem")
tls = docker.tls.TLSConfig(client_cert=files, ca_cert=f"{folder}/ca.pem", verify=True)
client = docker.DockerClient(base_url=url, version="auto", tls=tls)
services = {service.name: service for service in client.services.list()}
(node,) = client.nodes.list(filters={"name": "w1"})
said = {
    "services": sorted(services),
    "scaled": outcome(lambda: services["shop_web"].scale(2)),
    "labelled": outcome(lambda: label(node)),
}
print(json.dumps(said))
