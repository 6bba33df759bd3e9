import { randomInt } from 'node:crypto';
import type { SimulatedGuest } from './state.ts';
import { PVE_VERSION_ROWS, runsPve93 } from './versions.ts';
import type { World } from './world.ts';

/** Since 9.3 the setting `meta` holds a guest's identity: a random `uid`, and in `rtime` when it got that (source). */

type Config = Readonly<Record<string, string | number | undefined>>;

const REQUIRED_VERSION = '9.2.33';
const ALPHABET = 'abcdefghijklmnopqrstuvwxyz234567';
const randomUid = (): string => Array.from({ length: 20 }, () => ALPHABET[randomInt(32)]).join('');

export function identityIn({ meta = '' }: Config): { readonly uid?: string; readonly rtime?: number } {
  const uid = /(?:^|,)uid=(\w+)/.exec(String(meta))?.[1];
  const rtime = /(?:^|,)rtime=(\d+)/.exec(String(meta))?.[1];
  return uid === undefined ? {} : { uid, rtime: rtime === undefined ? undefined : Number(rtime) };
}

/** Writes the guest's configuration with this identity, or with a new one. An older node drops the whole setting. */
export function setIdentity(world: World, guest: SimulatedGuest, identity: ReturnType<typeof identityIn> = {}): void {
  const { config } = guest;
  if (!runsPve93(world.node(guest.node))) {
    if (identityIn(config).uid !== undefined) delete config.meta;
    return;
  }
  const { uid = randomUid(), rtime = world.clock.now() } = identity;
  const others = String(config.meta ?? '').match(/(?<=^|,)(?!uid=|rtime=)[^,]+/g) ?? [];
  config.meta = [...others, `rtime=${rtime}`, `uid=${uid}`].join(',');
}

/** Any write of the configuration gives a guest an identity if it has none. */
export const noteConfigWrite = (world: World, guest: SimulatedGuest): void =>
  setIdentity(world, guest, identityIn(guest.config));

/** Throws for a backup of another guest. Otherwise it returns the identity that the guest has after the restore. */
export function identityAfterRestore(
  { world, params }: { readonly world: World; readonly params: Config },
  guest: SimulatedGuest,
  archived: Config,
): ReturnType<typeof identityIn> {
  const own = identityIn(guest.config);
  const { uid } = identityIn(archived);
  if (!runsPve93(world.node(guest.node)) || uid === undefined || uid === own.uid) return own;
  if (own.uid !== undefined) throw new Error(`backup belongs to another guest: its uid '${uid}' is not '${own.uid}'`);
  const isInUse = [...world.state.guests.values()].some(({ config }) => identityIn(config).uid === uid);
  return isInUse || params.unique === '1' ? {} : { uid };
}

/** A container that is stopped for its move takes up its pending settings, and that write gives it an identity. */
export function identityObstacle(world: World, guest: SimulatedGuest, target: string) {
  const node = world.node(target);
  if (!runsPve93(world.node(guest.node)) || runsPve93(node)) return undefined;
  const gainsOne = guest.kind === 'lxc' && guest.running && guest.pending !== undefined;
  if (!gainsOne && identityIn(guest.config).uid === undefined) return undefined;
  return { version: PVE_VERSION_ROWS[node.pve].version, 'required-version': REQUIRED_VERSION };
}

export const identityRefusal = (node: string): string =>
  `node '${node}' is too old: keeping the guest identity requires ${REQUIRED_VERSION} or newer`;
