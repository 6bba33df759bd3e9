import { throwRefusal } from '../../../src/core/failure.ts';
import { replaceSettingStep } from '../../../src/core/operations/guest/config.ts';
import { GUEST_RULES } from '../../../src/core/site/house-rules.ts';
import { exceptionTag } from '../../../src/core/site/rule-exceptions.ts';
import { cardText, commandText } from '../../../src/core/text/card-text.ts';
import type { TagEdit } from '../../options/index.ts';
import type { SetPart, SetScene } from './part.ts';

const ruleOfTag = (tag: string) => GUEST_RULES.find((rule) => exceptionTag(rule) === tag.toLowerCase());

const includesTag = (tags: readonly string[], tag: string): boolean =>
  tags.some((other) => other.toLowerCase() === tag.toLowerCase());

/** Adds tags, and removes those that were typed with a minus sign. Other tags stay as they are. */
export async function planTags(
  { add, remove }: TagEdit,
  scene: SetScene,
  setsOnlyTags: boolean,
): Promise<SetPart | undefined> {
  const { guest, settings, context } = scene;
  const before = settings.get('tags')?.now ?? '';
  // A datacenter may show tags in the order in which they were written.
  const old = before.split(/[;,\s]+/).filter((tag) => tag !== '');
  const unwanted = remove === 'all' ? old.filter((tag) => !ruleOfTag(tag)) : remove;
  const unknown = unwanted.find((tag) => !includesTag(old, tag));
  const isAsWanted = add.every((tag) => includesTag(old, tag)) && !unwanted.some((tag) => includesTag(old, tag));
  if (unknown !== undefined)
    throwRefusal('not-found', {
      why: `The guest has no tag ${unknown}`,
      next: old.length > 0 ? `choose among its tags: ${old.join(', ')}` : 'nothing to do: it has no tags',
      ...(setsOnlyTags && isAsWanted && { needless: true }),
    });
  const rules = await context.everything.tagRules();
  // Proxmox lowers the case of all tags of a guest whenever one of them changes (pve-guest-common 6.0, source).
  const asStored = (tag: string) => (rules.isCaseSensitive ? tag : tag.toLowerCase());
  const removed = old.filter((tag) => includesTag(unwanted, tag));
  const added = [...new Set(add.filter((tag) => !includesTag(old, tag)).map(asStored))];
  if (added.length + removed.length === 0) return undefined;
  assertNoException(added, removed, scene);

  const tags = [...new Set([...old.filter((tag) => !removed.includes(tag)).map(asStored), ...added])];
  return {
    intent: { tags: { added, removed } },
    step: replaceSettingStep(guest, 'tags', { before, after: tags.join(';') }),
    observations: [{ label: 'Tags afterwards', value: tags.toSorted().join(', ') || 'none', stands: 'in-details' }],
  };
}

/** Such a tag counts only with its reason in the notes, and has commands and policies of its own. */
function assertNoException(added: readonly string[], removed: readonly string[], { guest }: SetScene): void {
  for (const tag of [...added, ...removed]) {
    const rule = ruleOfTag(tag);
    if (rule === undefined) continue;
    const options = { vmid: guest.vmid, rule };
    const next = added.includes(tag)
      ? cardText`give the reason: ${commandText('rules except', { ...options, reason: '…' })}`
      : cardText`end the exception: ${commandText('rules enforce', options)}`;
    throwRefusal('bad-input', { why: `The tag ${tag} marks an exception from a house rule`, next });
  }
}
