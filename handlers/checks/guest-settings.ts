import { type CheckContext, defineCheck } from '../../src/core/changes/check.ts';
import { disruptive, routine } from '../../src/core/changes/guest-actions.ts';
import type { Guest } from '../../src/core/cluster/cluster.ts';
import { configAtNextStart } from '../../src/core/cluster/guest-settings.ts';
import { throwRefusal } from '../../src/core/failure.ts';
import type { PlanDanger } from '../../src/core/plans/plan.ts';
import { isTestCopy } from '../../src/core/pve/copy-notes.ts';
import { GUEST_NOUN } from '../../src/core/pve/type-words.ts';
import { listAtMost } from '../../src/core/text/format.ts';
import { checkCanBeCreatedOn } from '../guest/placement/new-guest.ts';
import { mergeVerdicts } from '../guest/placement/verdict.ts';
import { dangersOfSettings, settingChangesOf } from '../guest/settings/changes.ts';
import type { SettingChange } from '../guest/settings/row.ts';
import { rowOfLine, rowOfSetting } from '../guest/settings/table.ts';
import { type ResizedGuest, resizedGuests } from './changes/resizes.ts';

/** `set` needs an approval for features, or if a row names a danger. CPU and memory also obey a site's rules for `resize`. */
export const guestSettingsCheck = defineCheck({
  name: 'guest-settings',
  kinds: ['configure'],
  concerns: ({ values }) => 'features' in values || Object.entries(values).some(([key, line]) => rowOfLine(key, line)),
  async inspect(changes, context) {
    const isNew = (vmid: number) => context.changes.some((change) => change.kind === 'create' && change.vmid === vmid);
    const existing = resizedGuests(changes, context).filter(({ guest }) => !isNew(guest.vmid));
    const found = await Promise.all(existing.map((changed) => inspectGuest(changed, context)));
    return { risks: found.flatMap(({ risks }) => risks), actions: found.flatMap(({ actions }) => actions) };
  },
});

async function inspectGuest({ guest, values }: ResizedGuest, context: CheckContext) {
  const [settings, nodes] = await Promise.all([context.everything.settings(guest), context.everything.nodes()]);
  const config = configAtNextStart(settings);
  const changes = settingChangesOf(values, config, guest.type);
  const connects = changes.some(({ name, to }) => name === 'network' && to === '1');
  if (connects && isTestCopy({ description: config['description'] ?? '' }))
    throwRefusal('conflict', {
      why: `${context.label(guest)} is the copy of a backup test, and has the addresses of its original`,
      next: 'restore the original’s backup as a copy, which gets its own',
    });
  const found = dangersOfSettings(changes, { config, otherNodes: nodes.filter(({ name }) => name !== guest.node) });
  const replugged = changes.find(({ name }) => name === 'bridge' || name === 'vlan');
  if (replugged) found.push(...(await linkDangers(guest, values[replugged.key] ?? '', context)));
  found.push(...(await localImageDangers(guest, changes, nodes.length, context)));
  const { risks } = mergeVerdicts([{ against: [], risks: found }]);
  const actions = risks.length > 0 || 'features' in values ? [disruptive('guest.set')] : [];
  if (changes.some((change) => ['VM.Config.CPU', 'VM.Config.Memory'].includes(rowOfSetting(change).privilege)))
    actions.push(routine(`${GUEST_NOUN[guest.type]}.resize`));
  return {
    risks: risks.map((danger) => ({ ...danger, vmid: guest.vmid })),
    actions: actions.map((action) => ({ ...action, guest })),
  };
}

/** A migration or a failover needs the same bridge and VLAN on the other node. */
async function linkDangers({ node, type }: Guest, net0: string, { everything }: CheckContext): Promise<PlanDanger[]> {
  const names = (await everything.nodes()).map(({ name }) => name);
  const verdicts = await checkCanBeCreatedOn(names, { type, given: { net0 }, starts: false }, everything);
  const risks = [...(verdicts.get(node)?.risks ?? [])];
  const doubtful = names.filter((name) => {
    const verdict = verdicts.get(name);
    return name !== node && (!verdict || verdict.against.length + verdict.risks.length > 0);
  });
  const says = `This network is missing, or cannot be checked, on ${listAtMost(doubtful, 4)}. The guest may not work there after a migration or failover.`;
  if (doubtful.length > 0) risks.push({ code: 'may-not-move', says });
  return risks;
}

/** An image on a storage of its node ties the VM to that node. */
async function localImageDangers(
  { node }: Guest,
  changes: readonly SettingChange[],
  nodeCount: number,
  { everything }: CheckContext,
): Promise<PlanDanger[]> {
  const image = changes.find(({ name, to }) => name === 'cdrom' && to !== 'none')?.to;
  if (image === undefined || nodeCount < 2) return [];
  const storage = (await everything.storages(node)).find(({ id }) => image.startsWith(`${id}:`));
  if (storage?.shared) return [];
  const says = `${image} is on a local storage. While it is in the drive, the VM cannot migrate, and may not start after a failover.`;
  return [{ code: 'may-not-move', says }];
}
