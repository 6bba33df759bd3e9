import type { CardText, CommandOffer } from '../../../src/core/chat/card.ts';
import type { CardWithOffers, PlanPreview } from '../../../src/core/commands/command.ts';
import { keysPendingAfter } from '../../../src/core/operations/guest/settings.ts';
import type { Plan } from '../../../src/core/plans/plan.ts';
import type { RunRecord } from '../../../src/core/plans/request.ts';
import { GUEST_NOUN } from '../../../src/core/pve/type-words.ts';
import { countOf, listAtMost } from '../../../src/core/text/format.ts';
import { truncate } from '../../../src/core/text/untrusted.ts';
import { previewCard, resultCard } from '../../cards/change-cards.ts';
import { describeSettingChange, notesOfSettings } from '../settings/changes.ts';
import type { SettingChange } from '../settings/row.ts';
import { rowOfSetting } from '../settings/table.ts';
import type { SetIntent } from './part.ts';

const MOST_NAMES = 5;
const MOST_TAGS = 6;
const MOST_SITE_BUTTONS = 3;

const joinNames = (names: readonly string[]) => new Intl.ListFormat('en-GB').format(names);

/** `CPU type` keeps its capitals inside a sentence. */
const nameOfSetting = (change: SettingChange) =>
  rowOfSetting(change).label.replace(/^.(?=[a-z])/, (letter) => letter.toLowerCase());

function changedRows({ onboot, settings = [] }: SetIntent): readonly SettingChange[] {
  if (onboot === undefined) return settings;
  return [{ name: 'onboot', key: 'onboot', from: onboot ? '0' : '1', to: onboot ? '1' : '0' }, ...settings];
}

/** Gives `tags, notes and pool`. */
export function listChangedSettings(intent: SetIntent): string {
  const { tags, notes, pool, addresses } = intent;
  const rows = new Set(changedRows(intent).map(nameOfSetting));
  const names = [
    tags && 'tags',
    notes && 'notes',
    ...rows,
    addresses && 'address',
    pool && 'pool',
    intent.docker && 'features',
  ].filter((name) => name !== undefined);
  return names.length > MOST_NAMES ? `${names.length} settings` : joinNames(names);
}

function changeLines(intent: SetIntent): CardText[] {
  const { tags, notes, pool, addresses } = intent;
  const lines: CardText[] = [];
  if (tags?.added.length) lines.push(`Tags added: ${listAtMost(tags.added, MOST_TAGS)}`);
  if (tags?.removed.length) lines.push(`Tags removed: ${listAtMost(tags.removed, MOST_TAGS)}`);
  if (notes) {
    // The text may hold a password. `approval show` has it for those who may read notes.
    const size = notes.text === '' ? 'none' : `${countOf(notes.text.split('\n').length, 'line')}, not shown here`;
    lines.push(`${notes.appends ? 'Added to the notes' : 'Notes'}: ${size}`);
  }
  lines.push(...changedRows(intent).map(describeSettingChange));
  if (addresses)
    lines.push(`${intent.address === undefined ? 'IPv6 address' : 'Address'}: ${addresses.from} → ${addresses.to}`);
  if (pool) lines.push(`Pool: ${pool.from || 'none'} → ${pool.to || 'none'}`);
  if (intent.docker)
    lines.push(
      intent.docker.isAllowed
        ? 'The container may run Docker (nesting and keyctl).'
        : 'keyctl, which Docker needs, is switched off. Nesting stays as it is.',
    );
  return lines;
}

export function setPreview(plan: Plan<SetIntent>): PlanPreview {
  const { pool, settings = [] } = plan.intent;
  const remarks = notesOfSettings(settings);
  const waiting = settings.filter(({ waits }) => waits);
  remarks.unshift(...restartLines(waiting, plan.intent));
  if (plan.intent.docker?.isAllowed) remarks.push('This gives the container more access to its node’s kernel.');
  if (pool) remarks.push('Anyone with rights on a pool in Proxmox has the same rights on its guests.');
  const lines = changeLines(plan.intent);
  const states = statedChanges(plan.intent);
  // Among several changes, none may seem to be the only one.
  if (lines.length > 1) return previewCard(plan, [...lines, ...remarks], { states });
  return previewCard(plan, remarks, { summary: lines[0], states });
}

/** A value that its line shortens or puts in other words stays among the options. */
function statedChanges({ address, address6, onboot, pool, settings = [] }: SetIntent): PlanPreview['states'] {
  const spelledOut = settings.filter((change) => describeSettingChange(change).endsWith(`→ ${change.to}`));
  const addresses = { address: spellingsOf(address), address6: spellingsOf(address6) };
  return { ...Object.fromEntries(spelledOut.map(({ name, to }) => [name, to])), ...addresses, onboot, pool: pool?.to };
}

/** People may leave the prefix length out. */
const spellingsOf = (address: string | undefined) => address && [address, address.replace(/\/.*/, '')];

function restartLines(waiting: readonly SettingChange[], { docker }: SetIntent): readonly string[] {
  const names = [...waiting.map(nameOfSetting), ...(docker?.waits ? ['features'] : [])];
  return names.length > 0 ? [`Pending until Proxmox restarts the guest: ${joinNames(names)}.`] : [];
}

export function setResult(plan: Plan<SetIntent>, run: RunRecord): CardWithOffers {
  const { intent, risks, target } = plan;
  const { settings = [], sites = [] } = intent;
  const pending = keysPendingAfter(plan, run);
  const waiting = settings.filter(({ key, waits }) => pending?.includes(key) ?? waits);
  // A change that waits for a restart is only half done, which a green title would hide.
  const unfinished = risks.filter(({ code }) => code === 'needs-reboot').map(({ says }) => says);
  unfinished.push(...restartLines(waiting, intent));
  const lines = [...changeLines(intent), ...unfinished, ...notesOfSettings(settings)];
  if (risks.some(({ code }) => code === 'changes-network'))
    lines.push('Bascule has not checked whether the guest can be reached in its new network.');
  const domains = sites.map(({ domain }) => domain);
  if (domains.length > 0) lines.push(`The proxy still leads to the old address for ${listAtMost(domains, 10)}.`);
  const offers = sites.slice(0, MOST_SITE_BUTTONS).map(
    ({ domain, port }): CommandOffer => ({
      label: truncate(`Update ${domain}`, 40),
      command: 'proxy add',
      options: { domain, vmid: target.id, port: String(port) },
    }),
  );
  for (const { key } of settings.filter(({ name, to }) => name === 'cdrom' && to !== 'none'))
    offers.push({ label: 'Eject', command: 'set', options: { vmid: target.id, cdrom: `${key}=none` } });
  const subject = `${listChangedSettings(intent)} of ${target.id} ${target.name}`;
  if (unfinished.length === 0)
    return { ...resultCard(`Changed: ${subject}`, run, lines), ...(offers.length > 0 && { offers }) };
  const { type = 'lxc' } = plan.guests?.find(({ vmid }) => vmid === target.vmid) ?? {};
  const restart = {
    label: `Restart ${target.id}`,
    command: `${GUEST_NOUN[type]} reboot`,
    options: { vmid: target.id },
  };
  return {
    ...resultCard(`Restart needed: changed ${subject}`, run, lines),
    tone: 'warning',
    offers: [restart, ...offers],
  };
}
