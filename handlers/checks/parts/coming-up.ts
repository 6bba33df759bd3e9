import type { GuestChange } from '../../../src/core/changes/change.ts';
import type { CheckContext } from '../../../src/core/changes/check.ts';
import { atNextStart, type Guest, type GuestSetup } from '../../../src/core/guests.ts';
import { haIsStarting, haServiceFor } from '../../../src/core/ha.ts';
import { canonical } from '../../../src/core/json.ts';
import { type Config, fromConfig } from '../../../src/core/pve/guest-config.ts';
import { haStarts } from './starts.ts';

export type Wiring = Pick<GuestSetup, 'networks' | 'description' | 'onboot'>;

/** A guest that runs after a plan, or starts by itself from then on, with the settings that it then has. */
export interface ComingUp extends Wiring {
  readonly guest: Guest;
}

/** `changes` are those of one guest. It throws Failed where its settings cannot be read. */
export async function comingUp(changes: readonly GuestChange[], context: CheckContext): Promise<ComingUp | undefined> {
  const guest = guestOf(changes, context);
  if (!guest) return undefined;
  const [{ now, next }, services] = await Promise.all([
    wiringOf(guest, changes, context),
    context.everything.haServices(),
  ]);
  const values = changes.flatMap((change) => (change.kind === 'configure' ? [change.values] : []));
  const wiring = values.reduce(withValues, next);
  const isRenewed = changes.some(({ kind }) => ['create', 'replace', 'rollback', 'configure', 'ha'].includes(kind));
  const startsByItself = wiring.onboot || changes.some(haStarts) || haIsStarting(haServiceFor(guest, services));
  const isStarted = changes.some((one) => one.kind === 'start' || (one.kind === 'stop' && one.how === 'reboot'));
  // A guest that is only started again brings no address that is not in use already.
  const runsSo = now !== undefined && canonical(now.networks) === canonical(wiring.networks);
  return (isStarted && !runsSo) || (isRenewed && startsByItself) ? { ...wiring, guest } : undefined;
}

function guestOf(changes: readonly GuestChange[], context: CheckContext): Guest | undefined {
  const made = changes.find((change) => change.kind === 'create');
  if (!made) return changes[0] && context.guest(changes[0].vmid);
  const { given, node, type, vmid } = made;
  const name = given['hostname'] ?? given['name'] ?? context.plan.target.name;
  return { vmid, type, node, name, status: 'stopped', tags: [], template: false };
}

/** `now`: of a guest that runs. */
async function wiringOf(
  guest: Guest,
  changes: readonly GuestChange[],
  { configured, everything, nodes }: CheckContext,
): Promise<{ readonly now?: Wiring; readonly next: Wiring }> {
  const { type, vmid } = guest;
  const now = guest.status === 'running' ? configured(vmid) : undefined;
  for (const change of changes) {
    if (change.kind === 'create' || change.kind === 'replace') {
      const { backup, given, node } = change;
      const archived = backup === undefined ? fromConfig({}) : (await everything.backupGuest(node, backup)).setup;
      return { next: withValues(archived, given) };
    }
    if (change.kind === 'rollback') {
      // The notes of a guest are not rolled back.
      const description = configured(vmid)?.description ?? '';
      return { now, next: { ...(await everything.snapshotSetup(guest, change.snapshot)), description } };
    }
    if (change.kind === 'recover')
      return { next: fromConfig((await nodes.lostGuest(change.target, { vmid, type, from: change.from })).config) };
  }
  const detail = await everything.guestDetail(guest);
  return { now: detail.status === 'stopped' ? undefined : detail, next: atNextStart(detail) };
}

/** What a call gives wins, card by card. The address of a VM is not part of its card's line, and stays. */
function withValues(wiring: Wiring, values: Config): Wiring {
  const given = fromConfig(values);
  const kept = wiring.networks.filter(({ name }) => !given.networks.some((card) => card.name === name));
  const replaced = given.networks.map((card) => {
    const old = /^net\d+$/.test(card.name) ? wiring.networks.find(({ name }) => name === card.name) : undefined;
    return { ...card, ip: card.ip ?? old?.ip, ip6: card.ip6 ?? old?.ip6 };
  });
  return {
    networks: [...kept.map((card) => (values['unique'] === '1' ? { ...card, mac: undefined } : card)), ...replaced],
    description: 'description' in values ? given.description : wiring.description,
    onboot: 'onboot' in values ? given.onboot : wiring.onboot,
  };
}
