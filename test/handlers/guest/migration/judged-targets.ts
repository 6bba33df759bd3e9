import type { MigrationTarget } from '../../../../handlers/guest/migration/facts.ts';
import { readMigrationFacts } from '../../../../handlers/guest/migration/read-facts.ts';
import { migrationTargets } from '../../../../handlers/guest/migration/targets.ts';
import { planContext } from '../../../support/commands/call-command.ts';
import { type FakeGuest, type FakeWorld, fakeView, fourNodes } from '../../../support/commands/fake-cluster-reader.ts';

/** The places for one guest, changed as given: 103 is a running container with a replica on ovh3, 200 a running VM on ovh3. */
export async function places(vmid: number, change: Partial<FakeGuest> = {}, world: FakeWorld = fourNodes()) {
  world.guests = world.guests.map((guest) => (guest.vmid === vmid ? { ...guest, ...change } : guest));
  const view = fakeView(world);
  const guest = await view.guestDetail(await view.findGuest(String(vmid)));
  return migrationTargets(guest, await readMigrationFacts(guest, planContext(world)));
}

export const names = (all: readonly MigrationTarget[]) => all.map(({ node }) => node);
export const possible = (all: readonly MigrationTarget[]) => names(all.filter(({ against }) => against.length === 0));
export const why = (all: readonly MigrationTarget[], node: string) =>
  all.find((place) => place.node === node)!.against.map((a) => a.why);
export const risks = (all: readonly MigrationTarget[], node: string) =>
  all.find((place) => place.node === node)!.risks.map((r) => r.says);
