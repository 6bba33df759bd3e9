import type { Fact } from '../../../src/core/card.ts';
import type { Guest } from '../../../src/core/cluster.ts';
import type { PlanContext } from '../../../src/core/command.ts';
import type { PlannedStep } from '../../../src/core/plan.ts';
import { migrateStep } from '../../../src/core/pve/migration.ts';
import { isOnItsWay } from '../../../src/core/pve/still-there.ts';
import { keepsConnections } from '../../parts/migration/plan.ts';
import { asReturned, surroundingsOf } from '../../parts/migration/read.ts';
import { migrationTargets } from '../../parts/migration/targets.ts';
import { besideOthers, meanwhile, secondsToMove } from '../../parts/migration/time.ts';
import { serviceOf } from '../../parts/risks.ts';
import type { Drained } from './drained.ts';
import { HIDDEN } from './guests-on.ts';

/** What somebody has moved since stays where they wanted it. */
export async function homeward(
  { vmid, to }: Drained['moved'][number],
  home: string,
  { guests, up }: { readonly guests: readonly Guest[]; readonly up: ReadonlySet<string> },
  context: PlanContext,
): Promise<{ readonly fact: Fact; readonly step?: PlannedStep }> {
  const guest = guests.find((one) => one.vmid === vmid);
  const seen = (await context.reader.guests()).some((one) => one.vmid === vmid);
  const label = seen ? `${vmid} ${guest?.name ?? ''}`.trim() : HIDDEN;
  const says = (value: string) => ({ fact: { label, value: seen ? value : 'come home where they can' } });
  if (!guest) return says('is gone');
  if (isOnItsWay(guest, await context.everything.haServices()))
    return says('is being moved just now, and is left alone');
  if (guest.node === home) return says('is home already');
  if (guest.node !== to) return says(`stays on ${guest.node}: somebody moved it since`);
  if (!up.has(to)) return says(`stays on ${to}, which is unreachable`);
  if (guest.lock) return says(`stays on ${to}: Proxmox is working on it (${guest.lock})`);
  const [detail, around, keeps] = await Promise.all([
    context.everything.guestDetail(guest),
    surroundingsOf(guest, context),
    guest.type === 'qemu' && keepsConnections([to, home], context),
  ]);
  const place = migrationTargets(detail, asReturned(around, home)).find((one) => one.node === home);
  if (!place || place.against[0]) return says(`stays on ${to}: ${place?.against[0]?.why ?? `${home} is not there`}`);
  const managed = serviceOf(detail, around.services) !== undefined;
  const seconds = secondsToMove(place, managed);
  const running = detail.status !== 'stopped';
  const connections = running && keeps;
  const step = migrateStep(detail, { target: home, running, managed, connections, seconds });
  const { fact } = says(`comes home from ${to}, ${meanwhile(detail, place)}`);
  const beside = besideOthers(detail, place, await context.everything.workers());
  return { fact, step: { ...step, name: `move-${vmid}`, beside } };
}
