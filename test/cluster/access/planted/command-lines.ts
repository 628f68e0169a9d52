/**
 * At least one line for each command. Reads come first and removals last, so that each command finds its object. A
 * command may fail, because its error must not contain a private value either.
 */
export const commandLines: readonly string[] = `
  version, completion bash, info, doctor, top --no-stream, system dial-stdio
  node ls, node ps $NODE, node logs $NODE, node inspect self, node inspect --pretty self, node outage self
  service ls, service ps --no-trunc shop_db, service inspect shop_db job, service inspect --pretty shop_db job
  service explain shop_db, service history shop_db, service logs shop_db, logs shop, exec absent true, service runs job
  stack ls, stack schema, stack ps --no-trunc shop, stack services shop, stack history shop, stack export shop, stack logs shop
  stack deploy --dry-run --resolve-image never shop
  secret ls, secret inspect shop_key, secret inspect --pretty shop_key
  config ls, config inspect shop_site, config inspect --pretty shop_site
  network ls, network inspect shop_default, volume ls, volume inspect shop_data, image ls
  route ls, route inspect http://db.test, route logs shop_db, ingress inspect, ingress ca
  access whoami, access oidc, swarm ca, swarm join-token worker, swarm unlock-key

  access grant ci --role view --token --host tcp://host.invalid:2376, access ls, access revoke ci, login, logout
  alert add --logs $HOOK, alert ls, alert test $HOOK
  context create other host.invalid, context update other second.invalid, context ls, context use default, context rm other
  network create -d overlay spare, network rm spare, ingress update --acme-email admin@example.com, image push busybox:latest
  secret create spare key, secret rm spare, secret restore spare, config create spare site, config rm spare
  service create --detach --no-resolve-image --name spare --secret shop_key busybox:latest
  service update --no-resolve-image --env-add NEW=1 shop_db, service rollback shop_db, service restart shop_db
  service dismiss shop_db, service promote shop_db, service rebalance --detach shop_db, service scale --detach shop_db=1
  service run --detach shop_db true, port-forward shop_db 0:80
  service move --to $NODE shop_db, service failover shop_db, service recover --from-backup shop_db
  service stop shop_db, service start --detach shop_db
  stack deploy --resolve-image never shop, stack rollback --to 1 shop, stack restart --detach shop, stack stop shop, stack start --detach shop
  secret rotate --detach shop_key next-key, config rotate --detach shop_site next-site
  backup target add --allow-local --skip-check spare $DIR/spare, backup target update --skip-check local, backup target ls
  backup run --detach shop_db, backup ls shop_db, backup export shop_db, backup runs, backup verify --detach shop_db, backup prune --detach shop_db
  backup restore --detach --yes shop_db, backup cancel none, backup password --key-file key stacks/shop, backup target rm spare
  volume export --node $NODE shop_data, volume import --node $NODE --host-path /nonexistent shop_data, volume use --node $NODE shop_data, volume revert --node $NODE shop_data, volume forget --node $NODE shop_data
  volume reset --yes --node $NODE shop_data
  node update --label-add zone=a $NODE, node promote $NODE, node demote $NODE, node failover $NODE, node rm $NODE
  swarm update --task-history-limit 9, swarm backup cluster.backup, swarm restore --key-file key cluster.backup, swarm resume
  swarm init, swarm join --token none $MANAGER, swarm reconnect, swarm failover, swarm unlock, swarm leave
  machine init host.invalid, machine add host.invalid, machine upgrade --dry-run, machine reboot --dry-run $NODE, machine rm --dry-run $NODE
  takeover plan host.invalid, takeover start host.invalid, takeover finish host.invalid, takeover back host.invalid
  audit, alert rm $HOOK

  service rm spare job, stack rm --yes shop, volume rm --node $NODE shop_data, image rm busybox:latest
  stack config --compose-file other.yml`
  .trim()
  .split(/[,\n]\s*/);
