import { isDeepStrictEqual } from 'node:util';
import type { ScheduleContext } from '../../../src/core/commands/schedule.ts';
import { unlessFailed } from '../../../src/core/failure.ts';
import type { FetchedGithubKeys } from '../../../src/core/people/github.ts';
import { OWNED_VMS_MEMORY, type OwnedVm } from '../../../src/core/people/owned-vms.ts';
import { formatStamp } from '../../../src/core/plans/plan.ts';
import type { Grant } from '../../../src/core/store/kept-records.ts';
import { refreshOwnedVms } from '../../ssh/accounts/owned-vms.ts';
import { ownedVmsLine } from '../../ssh/github/key-change-cards.ts';
import { personNames } from '../access/closing.ts';

/** The bot cannot take a key out of a VM from `vm create`, so it says once where a deleted one still works. */

interface KeyInVm {
  readonly id: string;
  readonly label: string;
  readonly fingerprint: string;
}

/** Without a fresh answer of GitHub, what was `told` stays so, and nothing else counts as deleted. */
export function findDeletedKeys(
  vms: readonly OwnedVm[],
  seen: FetchedGithubKeys | undefined,
  told: readonly string[],
): readonly KeyInVm[] {
  const keys = vms.flatMap(({ vmid, label, fingerprints }) =>
    fingerprints.map((fingerprint) => ({ id: `${vmid} ${fingerprint}`, label, fingerprint })),
  );
  if (!seen || seen.stale !== undefined) return keys.filter(({ id }) => told.includes(id));
  const shown = new Set([...seen.keys, ...seen.refused].map(({ fingerprint }) => fingerprint));
  return keys.filter(({ fingerprint }) => !shown.has(fingerprint));
}

/** A key of one of these `grants` gets the notice of that grant, which names the VM too. */
export async function checkVmOwners(grants: readonly Grant[], context: ScheduleContext): Promise<void> {
  const memory = await refreshOwnedVms(context);
  const granted = new Set(grants.flatMap(({ fingerprints }) => fingerprints));
  const told: string[] = [];
  for (const [login, vms] of Map.groupBy(memory.owned, (vm) => vm.login)) {
    const seen = await unlessFailed(() => context.github.keys(login, { mayBeEmpty: true }));
    const deleted = findDeletedKeys(vms, seen, memory.told);
    told.push(...deleted.map(({ id }) => id));
    const news = deleted.filter(({ id, fingerprint }) => !memory.told.includes(id) && !granted.has(fingerprint));
    if (news.length > 0) await postDeletedKeys(vms[0]!.person, news, context);
  }
  if (!isDeepStrictEqual(told, memory.told)) await context.remember({ ...memory, told }, OWNED_VMS_MEMORY);
}

async function postDeletedKeys(person: string, keys: readonly KeyInVm[], context: ScheduleContext): Promise<void> {
  const name = (await personNames(context))(person);
  await context.postNotice({
    key: `key-drift/vms/${context.cluster}/${person}/${formatStamp(context.clock.now())}`,
    card: {
      title: `Deleted GitHub key STILL works: ${name}`,
      tone: 'warning',
      lines: [ownedVmsLine(keys.map(({ label }) => label))],
      details: [...new Set(keys.map(({ fingerprint }) => fingerprint))],
      footer: context.cluster,
    },
  });
}
