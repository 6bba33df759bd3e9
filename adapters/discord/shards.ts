import {
  type IContextFetchingStrategy as Context,
  type IShardingStrategy,
  managerToFetchingStrategyOptions,
  SimpleContextFetchingStrategy,
  type WebSocketManager,
  WebSocketShard,
  WebSocketShardEvents,
  WebSocketShardStatus,
} from '@discordjs/ws';
import { Collection } from 'discord.js';
import { hasProxyVariable } from '../../src/core/network/proxy-settings.ts';
import { type GatewayRelay, openGatewayRelay } from './gateway-relay.ts';

/**
 * Our `buildStrategy` for discord.js. Its own shards outlive a client whose start has failed, so each try would leave one
 * more that connects twice a second. These end with the signal, and behind a proxy they get the relay's addresses.
 */
export function buildShards(manager: WebSocketManager, ended: AbortSignal): IShardingStrategy {
  const shards = new Collection<number, WebSocketShard>();
  let relay: GatewayRelay | undefined;
  return {
    async spawn(shardIds) {
      const [shardId = 0] = shardIds;
      if (hasProxyVariable())
        relay = await openGatewayRelay((error) => manager.emit(WebSocketShardEvents.Error, { error, shardId }));
      const context = await contextOf(manager, ended, relay);
      for (const id of shardIds) shards.set(id, createShard(manager, context, ended, id));
    },
    async connect() {
      await Promise.all(shards.map((shard) => shard.connect()));
    },
    async destroy(options) {
      // A shard that is destroyed while it waits for Discord never finishes that, and connects again (@discordjs/ws
      // 1.2). In the middle of a handshake it even ends the process, so it is left to time out.
      const ready = shards.filter(({ status }) => status === WebSocketShardStatus.Ready);
      await Promise.all(ready.map((shard) => shard.destroy(options)));
      shards.clear();
      relay?.close();
    },
    async send(shardId, payload) {
      const shard = shards.get(shardId);
      if (!shard) throw new RangeError(`there is no shard ${shardId}`);
      await shard.send(payload);
    },
    // Each of the two packages has its own copy of the class Collection.
    fetchStatus: async () => shards.mapValues(({ status }) => status) as never,
  };
}

/** Discord names two addresses: one for the first connection, and in each session one for resuming it. */
async function contextOf(manager: WebSocketManager, ended: AbortSignal, relay?: GatewayRelay): Promise<Context> {
  const options = await managerToFetchingStrategyOptions(manager);
  const direct = new SimpleContextFetchingStrategy(manager, options);
  const { gatewayInformation } = options;
  // A shard would throw this where nobody can catch it.
  if (!/^wss?:$/.test(new URL(gatewayInformation.url).protocol)) throw new TypeError('not a WebSocket address');
  const addressFor = (gateway: string) => relay?.addressFor(gateway) ?? gateway;
  // A shard waits for these answers before it connects or identifies, so without them it does neither.
  const hangIfEnded = () => (ended.aborted ? new Promise(() => undefined) : undefined);
  return {
    options: {
      ...options,
      gatewayInformation: { ...gatewayInformation, url: addressFor(gatewayInformation.url) },
    },
    retrieveSessionInfo: (shardId) => direct.retrieveSessionInfo(shardId).finally(hangIfEnded),
    updateSessionInfo: (shardId, session) =>
      direct.updateSessionInfo(shardId, session && { ...session, resumeURL: addressFor(session.resumeURL) }),
    waitForIdentify: (shardId, signal) =>
      direct.waitForIdentify(shardId, AbortSignal.any([signal, ended])).finally(hangIfEnded),
  };
}

function createShard(manager: WebSocketManager, context: Context, ended: AbortSignal, shardId: number): WebSocketShard {
  const shard = new WebSocketShard(context, shardId);
  for (const event of Object.values(WebSocketShardEvents)) {
    shard.on(event, (facts?: object) => {
      // The manager's events are those of a shard with its id, which the types cannot say for a list of events.
      if (!ended.aborted) manager.emit(event, { ...facts, shardId } as never);
    });
  }
  return shard;
}
