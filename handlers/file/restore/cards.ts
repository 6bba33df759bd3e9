import { filePathIn } from '../../../src/core/backups/archive-source.ts';
import { toMs } from '../../../src/core/basics/time-units.ts';
import type { CardText, CommandOffer } from '../../../src/core/chat/card.ts';
import type { CardWithOffers, PlanPreview } from '../../../src/core/commands/command.ts';
import { isNodeCall, type Plan } from '../../../src/core/plans/plan.ts';
import type { RunRecord } from '../../../src/core/plans/request.ts';
import { cardText, commandText } from '../../../src/core/text/card-text.ts';
import { dangersOf, previewCard, resultCard } from '../../cards/change-cards.ts';
import { fullDateMoment } from '../../cards/full-date.ts';
import { stemOfCopy } from '../../guest/file-paths.ts';
import { loadedCopyWarnings } from './copy-beside.ts';
import { versionOptions } from './offers.ts';
import { guessedOwnerLines } from './owner.ts';
import { type FileRestoreIntent, restoredFileNames } from './restorable.ts';

export const VERSION_LABEL = 'Version';
const NEEDS_RESTART = 'Restart any service that uses this path, so that it reads the restored version.';
const HIDDEN_COPY =
  'The copy’s name begins with a dot, so that a service that loads this folder skips it. ls -a shows it.';

const warningLines = ({ guessedOwner, incomplete }: FileRestoreIntent): readonly string[] => [
  ...guessedOwnerLines(guessedOwner),
  ...(incomplete ? [incomplete] : []),
];

export function fileRestorePreview(plan: Plan<FileRestoreIntent>): PlanPreview {
  const { intent } = plan;
  const { inPlace, node, onNode, replaces } = intent;
  const placement = describePlacement(intent);
  const details = [...rootOnlyDetails(intent)];
  if (replaces) details.unshift(placement, NEEDS_RESTART);
  details.push(`An undo is possible for 24 hours, as long as the guest stays on ${node}.`);
  const lines = replaces ? [] : [placement, ...readerLines(intent)];
  if (intent.log && inPlace)
    lines.push(`SQLite's log ${intent.log.path} is restored with it, both or neither. Stop the program first.`);
  else if (intent.log) lines.push(`SQLite's log ${intent.log.path} is copied with it, both or neither.`);
  const isFromArchive = intent.guid === undefined;
  // An archive cannot carry all that a snapshot has, and people must see that loss before they approve.
  if (isFromArchive) lines.push(`${intent.keeps}.`);
  else details.push(`${intent.keeps}.`);
  if (inPlace) lines.push('You can undo this for 24 hours.');
  const ofNode =
    onNode === undefined ? [] : [`The path is in a bind mount, so this changes ${onNode} of ${node} itself.`];
  const dangers = [...dangersOf('changes-node', ofNode), ...dangersOf('caution', warningLines(intent))];
  const offers = intent.rootOnly ? replaceOffers(plan) : [];
  // The card also has a date of the current file.
  const facts = plan.observations.map((one) =>
    one.label === VERSION_LABEL ? { ...one, label: 'Version to restore' } : one,
  );
  const states = { overwrite: inPlace };
  return { ...previewCard(plan, lines, { dangers, details, facts, states }), ...(offers.length > 0 && { offers }) };
}

export function fileRestoreResult(plan: Plan<FileRestoreIntent>, run: RunRecord): CardWithOffers {
  const { intent } = plan;
  const names = restoredFileNames(plan, run);
  const logs = plan.risks.filter(({ code }) => code === 'database-log');
  const warnings = [...warningLines(intent), ...logs.map(({ says }) => says)];
  const lines = [...warnings];
  if (names && !intent.inPlace) lines.push(`The restored version is at ${names.restored}`, ...readerLines(intent));
  if (intent.log && intent.inPlace) lines.push(`SQLite's log ${intent.log.path} was restored with it.`);
  else if (intent.log && names)
    lines.push(
      `SQLite's log is at ${names.restored}${intent.log.path.slice(intent.path.length)}. Move or rename both together.`,
    );
  if (intent.hidesCopies && (intent.replaces || !intent.inPlace)) lines.push(HIDDEN_COPY);
  lines.push(...loadedCopyWarnings(plan));
  if (intent.replaces) lines.push(NEEDS_RESTART);
  const version = plan.observations.find(({ label }) => label === VERSION_LABEL);
  if (version) lines.push(`${VERSION_LABEL}: ${version.value}.`);
  const details: CardText[] = [`Restored from ${intent.from}.`];
  const offers: CommandOffer[] = [];
  if (names) {
    const until = fullDateMoment(toMs(names.undoUntil), run.zone ?? 'UTC');
    if (names.kept) details.push(`The previous version is at ${names.kept}`);
    details.push(
      ...rootOnlyDetails(intent),
      cardText`You can undo this until ${until}, as long as the guest stays on ${intent.node}: ${commandText('file undo', { id: run.id })}`,
    );
    offers.push({ label: 'Undo', command: 'file undo', options: { id: run.id } });
  }
  const card = { ...resultCard(resultTitle(intent), run, lines), details, offers };
  return warnings.length === 0 ? card : { ...card, tone: 'warning' };
}

function resultTitle({ path, guest, inPlace, replaces }: FileRestoreIntent): string {
  if (!inPlace) return `Copy saved beside ${path} in ${guest}`;
  return `${replaces ? 'Replaced' : 'Restored'}: ${path} in ${guest}`;
}

function replaceOffers({ intent, steps, target: { vmid } }: Plan<FileRestoreIntent>): CommandOffer[] {
  const call = steps[0]?.call;
  if (intent.inPlace || intent.incomplete || vmid === undefined || !call || !isNodeCall(call)) return [];
  const options = versionOptions({ vmid }, filePathIn(call.args), intent.chosen ?? intent.from);
  return [{ label: 'Replace instead', command: 'file restore', options: { ...options, overwrite: 'yes' } }];
}

function readerLines({ copyOwner, inPlace, rootOnly, whyRootOnly }: FileRestoreIntent): readonly string[] {
  if (copyOwner !== undefined) return [`The copy is private to the file’s owner (uid ${copyOwner}).`];
  if (inPlace || !rootOnly) return [];
  return [`Only root can read the copy${whyRootOnly ? `, since ${whyRootOnly}` : ''}.`];
}

function rootOnlyDetails({ inPlace, owner, rootOnly }: FileRestoreIntent): readonly string[] {
  if (!rootOnly) return [];
  if (inPlace) return ['Only root can read the version that is kept. An undo restores its owner and mode.'];
  return [`Before the copy is used, give it ${owner ?? 'its owner and mode'}.`];
}

function describePlacement({ path, inPlace, replaces, hidesCopies }: FileRestoreIntent): string {
  const stem = stemOfCopy(path, hidesCopies);
  if (!inPlace)
    return `The current version stays. The restored one is saved beside it as ${stem}.restored-<time of approval>`;
  if (!replaces) return `${path} does not exist now, and will be put back.`;
  return `The current version is kept as ${stem}.before-restore-<time of approval>`;
}
