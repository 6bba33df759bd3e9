import { canonicalJson } from '../../../src/core/basics/json.ts';
import type { GuestChange } from '../../../src/core/changes/change.ts';
import type { CheckContext } from '../../../src/core/changes/check.ts';
import { type Guest, type GuestSetup, type NetworkCard, setupAtNextStart } from '../../../src/core/cluster/guests.ts';
import { haIsStarting, haServiceFor } from '../../../src/core/ha/ha.ts';
import { type Lineage, lineageOf, originalOfRestoredCopy } from '../../../src/core/pve/copy-notes.ts';
import { type GuestConfig, parseGuestSetup, parsePropertyString } from '../../../src/core/pve/guest-config.ts';
import { makesHaStart } from '../changes/ha-state.ts';

type NetworkSetup = Pick<GuestSetup, 'networks' | 'description' | 'onboot' | 'createdAt'>;

/** A guest that runs after a plan, or starts by itself from then on, with the settings that it then has. */
export interface StartingGuest extends Omit<NetworkSetup, 'description'> {
  readonly guest: Guest;
  /** The vmid of its original, if it is a restored copy. */
  readonly copyOf: number | undefined;
  readonly lineage?: Lineage | undefined;
}

/** Returns the guest if these changes, all of one guest, bring it up. Throws Failed where its settings cannot be read. */
export async function readStartingGuest(
  changes: readonly GuestChange[],
  context: CheckContext,
): Promise<StartingGuest | undefined> {
  const guest = changedGuest(changes, context);
  if (!guest) return undefined;
  const [{ now, next }, services] = await Promise.all([
    readNetworkSetups(guest, changes, context),
    context.everything.haServices(),
  ]);
  const values = changes.filter((change) => change.kind === 'configure').map((change) => change.values);
  const setup = values.reduce(withValues, next);
  const isRenewed = changes.some(({ kind }) => ['create', 'replace', 'rollback', 'configure', 'ha'].includes(kind));
  const startsByItself = setup.onboot || changes.some(makesHaStart) || haIsStarting(haServiceFor(guest, services));
  const isStarted = changes.some(
    (change) => change.kind === 'start' || (change.kind === 'stop' && change.how === 'reboot'),
  );
  // A guest that is only started again brings no address that is not in use already.
  const runsWithSameNetworks = now !== undefined && canonicalJson(now.networks) === canonicalJson(setup.networks);
  const isReplugged = now !== undefined && canonicalJson(next.networks) !== canonicalJson(setup.networks);
  // The node program reports too little of a guest that is recovered.
  const lineage = changes.some(({ kind }) => kind === 'recover') ? undefined : lineageOf(guest.name, setup);
  if (isReplugged || (isStarted && !runsWithSameNetworks) || (isRenewed && startsByItself))
    return { ...setup, guest, lineage, copyOf: originalOfRestoredCopy(setup.description) };
  return undefined;
}

function changedGuest(changes: readonly GuestChange[], context: CheckContext): Guest | undefined {
  const creation = changes.find((change) => change.kind === 'create');
  if (!creation) return changes[0] && context.guest(changes[0].vmid);
  const { given, node, type, vmid } = creation;
  const name = given['hostname'] ?? given['name'] ?? context.plan.target.name;
  return { vmid, type, node, name, status: 'stopped', tags: [], template: false };
}

/** `next` is what the guest has at its next start. `now` is there only for a guest that runs. */
async function readNetworkSetups(
  guest: Guest,
  changes: readonly GuestChange[],
  { configured, everything, nodes }: CheckContext,
): Promise<{ readonly now?: NetworkSetup; readonly next: NetworkSetup }> {
  const { type, vmid } = guest;
  const now = guest.status === 'running' ? configured(vmid) : undefined;
  for (const change of changes) {
    if (change.kind === 'create' || change.kind === 'replace') {
      const { backup, given, node } = change;
      if (backup === undefined) return { next: withValues(parseGuestSetup({}), given) };
      const archived = await everything.backupGuest(node, backup);
      return { next: withValues(archived.setup, given) };
    }
    if (change.kind === 'rollback') {
      // The notes of a guest are not rolled back.
      const description = configured(vmid)?.description ?? '';
      return { now, next: { ...(await everything.snapshotSetup(guest, change.snapshot)), description } };
    }
    if (change.kind === 'recover')
      return {
        next: parseGuestSetup((await nodes.lostGuest(change.target, { vmid, type, from: change.from })).config),
      };
  }
  const detail = await everything.guestDetail(guest);
  const next = setupAtNextStart(detail);
  if (detail.status === 'stopped') return { next };
  return { now: detail, next };
}

/** What a call gives wins, card by card. The address of a VM is not part of its card's line, and stays. */
function withValues(setup: NetworkSetup, values: GuestConfig): NetworkSetup {
  const given = parseGuestSetup(values);
  let kept = setup.networks.filter(({ name }) => !given.networks.some((card) => card.name === name));
  // With `unique` a restore gives each card a new MAC address.
  if (values['unique'] === '1') kept = kept.map((card) => ({ ...card, mac: undefined }));
  const replaced = given.networks.map((card) => {
    const old = /^net\d+$/.test(card.name) ? setup.networks.find(({ name }) => name === card.name) : undefined;
    return { ...card, ip: card.ip ?? old?.ip, ip6: card.ip6 ?? old?.ip6 };
  });
  const withCloudInit = (card: NetworkCard) => {
    const line = values[card.name.replace(/^net/, 'ipconfig')];
    const { ip, ip6 } = parsePropertyString(line ?? '');
    return line === undefined ? card : { ...card, ip, ip6 };
  };
  return {
    networks: [...kept, ...replaced].map(withCloudInit),
    description: 'description' in values ? given.description : setup.description,
    onboot: 'onboot' in values ? given.onboot : setup.onboot,
    createdAt: setup.createdAt,
  };
}
