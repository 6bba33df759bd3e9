import type { PlanContext } from '../../../src/core/commands/command.ts';
import { fail } from '../../../src/core/failure.ts';
import { grantCommand } from '../../../src/core/pve/token-privileges.ts';
import { asCode, cardText } from '../../../src/core/text/card-text.ts';
import { answerOf, attempt } from '../../cluster/reading/attempt.ts';
import { tokenHasPrivilege } from '../../operations/token-rights.ts';
import type { NewVm } from './steps.ts';

/** Tokens that were made before `house.vm` was written lack these privileges. The plan says so before a download does. */

interface Need {
  readonly privilege: string;
  readonly path: string;
  readonly pool?: string;
}

function needsOf({ intent: { node, pool, vmid }, rules, source }: NewVm): readonly Need[] {
  if (source.kind === 'template')
    return [{ privilege: 'VM.Clone', path: `/vms/${source.template.vmid}`, pool: source.template.pool }];
  return [
    { privilege: 'VM.Config.HWType', path: `/vms/${vmid}`, pool: pool ?? undefined },
    { privilege: 'Sys.AccessNetwork', path: `/nodes/${node}` },
    { privilege: 'Datastore.AllocateTemplate', path: `/storage/${rules.importStorage}` },
  ];
}

/** Where the token cannot read its own rights, Proxmox has the last word. */
export async function assertMayCreateVm(vm: NewVm, context: PlanContext, what: string): Promise<void> {
  const { everything } = context;
  const rights = answerOf(await attempt(() => everything.permissions()));
  if (!rights || rights.size === 0) return;
  const missing: Need[] = [];
  for (const need of needsOf(vm))
    if (!(await tokenHasPrivilege(context, need.privilege, need.path, need.pool))) missing.push(need);
  if (missing.length === 0) return;
  const lines = missing.map(({ privilege, path }) =>
    grantCommand(`Bascule-${privilege.replaceAll('.', '')}`, privilege, path, rights, everything.tokenId),
  );
  fail('no-privilege', {
    what,
    why: `The bot's token lacks ${missing.map(({ privilege, path }) => `${privilege} on ${path}`).join(' and ')}`,
    next: cardText`an admin runs on a node: ${asCode(lines.join('; '))}`,
  });
}
