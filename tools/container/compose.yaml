# Three nodes on one machine, for development and tests; see docs/containers.md.
#
#   Clients on the host:           127.0.0.1:9092, 127.0.0.1:9093, 127.0.0.1:9094
#   Clients in this project:       escd-1:9092, escd-2:9092, escd-3:9092
#   Console, REST API and metrics: http://127.0.0.1:9644, and the ports 9645 and 9646

x-node: &node
  image: escd
  restart: unless-stopped
  stop_grace_period: 5m
  read_only: true
  cap_drop: [ALL]

x-settings: &settings
  ESCD_CLUSTER_ID: compose
  ESCD_CLUSTER_SECRET: ${CLUSTER_SECRET:?write CLUSTER_SECRET=$(openssl rand -hex 32) to the file .env beside compose.yaml}
  ESCD_CLUSTER_NODES: 1=escd-1:9192/escd-1:9092,2=escd-2:9192/escd-2:9092,3=escd-3:9192/escd-3:9092
  ESCD_KAFKA_LISTENERS: host=0.0.0.0:19092/1@127.0.0.1:9092/2@127.0.0.1:9093/3@127.0.0.1:9094
  ESCD_PEER_LISTEN: 0.0.0.0:9192
  # The nodes share the machine's CPUs.
  ESCD_TUNING_CORES: "1"
  ESCD_TUNING_PIN: "off"

services:
  escd-1:
    <<: *node
    hostname: escd-1
    environment:
      <<: *settings
      ESCD_NODE_ID: "1"
      ESCD_KAFKA_ADVERTISE: escd-1:9092
    ports: ["127.0.0.1:9092:19092", "127.0.0.1:9644:9644"]
    volumes: ["data-1:/var/lib/escd"]
  escd-2:
    <<: *node
    hostname: escd-2
    environment:
      <<: *settings
      ESCD_NODE_ID: "2"
      ESCD_KAFKA_ADVERTISE: escd-2:9092
    ports: ["127.0.0.1:9093:19092", "127.0.0.1:9645:9644"]
    volumes: ["data-2:/var/lib/escd"]
  escd-3:
    <<: *node
    hostname: escd-3
    environment:
      <<: *settings
      ESCD_NODE_ID: "3"
      ESCD_KAFKA_ADVERTISE: escd-3:9092
    ports: ["127.0.0.1:9094:19092", "127.0.0.1:9646:9644"]
    volumes: ["data-3:/var/lib/escd"]

volumes:
  data-1:
  data-2:
  data-3:
