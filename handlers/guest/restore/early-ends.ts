import { describeKeptBackup, keptBackupOf } from '../../../src/core/backups/kept-backups.ts';
import type { CommandOffer } from '../../../src/core/chat/card.ts';
import type { CardWithOffers } from '../../../src/core/commands/command.ts';
import type { Plan } from '../../../src/core/plans/plan.ts';
import { powerResultOf } from '../../../src/core/plans/power-results.ts';
import { RUNNING_STATES, type RunRecord } from '../../../src/core/plans/request.ts';
import { GUEST_NOUN } from '../../../src/core/pve/type-words.ts';
import { cardText, commandText } from '../../../src/core/text/card-text.ts';
import { restoredGuestType } from './copy-cards.ts';
import { restoreInPlaceResult, startOffer } from './in-place-cards.ts';
import type { InPlaceIntent } from './intent.ts';
import { nameKeptDisks } from './spared-disks.ts';

/** An overwrite can end at any step. These cards say in what state that leaves the guest, and offer the step that fits. */

type Overwrite = Plan<InPlaceIntent>;
type Progress = Pick<CardWithOffers, 'lines' | 'offers'>;

const rowOf = ({ steps }: RunRecord, name: string) => steps.find((row) => row.name === name);

/** The card of a run that has restored its guest, but not started it. The usual one would advise to ask again. */
export function restoredButNotStartedCard(plan: Overwrite, run: RunRecord): CardWithOffers | undefined {
  if (rowOf(run, 'replace')?.state !== 'done') return undefined;
  const { name, node, vmid } = plan.intent;
  const runs = run.guestAtEnd === 'running';
  const card = restoreInPlaceResult(plan, run, runs);
  const start = rowOf(run, 'start');
  const last = run.steps.find(({ state }) => state === 'failed') ?? start;
  const cause = last?.note ? `${last.says}: ${last.note}`.split('\n') : ['The run ended before its start.'];
  const lines = [...cause, ...(card.lines ?? [])];
  if (runs)
    return { ...card, tone: 'warning', lines: ['The guest runs, although this run did not start it.', ...lines] };
  const state = start?.sent && run.guestAtEnd === undefined ? 'NOT seen running' : 'NOT started';
  return { ...card, title: `Restored, but ${state}: ${vmid} ${name} on ${node}`, tone: 'bad', lines };
}

/** Adds to the card of a run that is under way, has failed, or has an unknown result. */
export function overwriteProgress(plan: Overwrite, run: RunRecord): Progress | undefined {
  if (!plan.intent.replaces || run.steps.length === 0) return undefined;
  const safety = keptBackupOf(plan, run.steps);
  const trouble = safety?.trouble ? [`Safety backup: ${describeKeptBackup(safety)}`] : [];
  if (RUNNING_STATES.includes(run.state))
    return safety && { lines: safety.trouble ? trouble : [`Safety backup: ${safety.volid}`] };
  const { lines = [], offers } = describeEarlyEnd(plan, run, safety?.trouble === 'gone' ? undefined : safety?.volid);
  // A run whose result is unknown holds its guest until somebody closes it.
  return run.state === 'in-doubt'
    ? { lines: [...lines.slice(0, 1), ...trouble] }
    : { lines: [...lines, ...trouble], offers };
}

/** The first line is the state of the guest, and the second is the next step. */
function describeEarlyEnd(plan: Overwrite, run: RunRecord, safety: string | undefined): Progress {
  const { guestAtEnd } = run;
  const replace = rowOf(run, 'replace');
  if (guestAtEnd === 'another') return { lines: ['Nothing was deleted. Another guest has this number now.'] };
  if (replace?.state === 'done')
    return { lines: ['The guest has the data of the backup, so do not restore it again.'] };
  if (guestAtEnd === 'gone') return withWayBack('The guest is gone.', 'bring it back', plan, safety);
  const hasBegun = replace !== undefined && replace.sent > 0;
  const isWhole = replace?.state === 'failed' && (guestAtEnd === 'running' || guestAtEnd === 'stopped');
  const { keptDisks } = plan.intent;
  const kept = keptDisks
    ? ` ${nameKeptDisks(keptDisks)} is still on its storage, and the next overwrite attaches it again.`
    : '';
  if (guestAtEnd === 'no-disks') return withWayBack(`The guest has no disks.${kept}`, 'bring it back', plan, safety);
  if (!hasBegun || isWhole) return describeUntouched(plan, run);
  if (guestAtEnd === 'locked')
    return withWayBack('The guest is locked, and may be half restored.', 'unlock it, then bring it back', plan, safety);
  return withWayBack(
    'What is left of the guest is unknown.',
    'check it. If it is damaged, bring it back',
    plan,
    safety,
  );
}

function withWayBack(state: string, advice: string, plan: Overwrite, safety: string | undefined): Progress {
  const { node, vmid } = plan.intent;
  if (!safety) {
    const list = commandText('backup list', { vmid });
    return { lines: [state, cardText`Next: fix the cause and ask again, or choose another backup: ${list}`] };
  }
  const offer = {
    label: 'Restore the safety backup',
    command: `${GUEST_NOUN[restoredGuestType(plan)]} restore`,
    options: { vmid: String(vmid), from: safety, node, overwrite: 'yes' },
  };
  return withOffer(state, `${advice} from the safety backup`, offer);
}

function describeUntouched(plan: Overwrite, run: RunRecord): Progress {
  const { guestAtEnd } = run;
  const shutdown = rowOf(run, 'shutdown');
  const state = (power: string) => `Nothing was deleted. The guest ${power}.`;
  // Without it, a guest that is off by then would stay off.
  const askAgain = plan.intent.start ? 'ask again with start:yes' : 'ask again';
  if (guestAtEnd === 'stopped')
    return withOffer(state('is off'), `fix the cause and ${askAgain}, or start it as it is`, startOffer(plan));
  if (guestAtEnd === 'locked')
    return withOffer(state('is off, and locked'), `once it is unlocked, ${askAgain}, or start it`, startOffer(plan));
  if (powerResultOf(shutdown).runsOn) {
    const command = `${GUEST_NOUN[restoredGuestType(plan)]} stop`;
    const stop = { label: 'Force stop', command, options: { vmid: plan.target.id } };
    return withOffer(
      state('still runs'),
      `if it hangs, force it off, which loses unsaved data. Then ${askAgain}`,
      stop,
    );
  }
  if (guestAtEnd === 'running') return { lines: [state('runs'), 'Next: ask again if it is still to be replaced.'] };
  return withOffer(state('was not seen running'), `${askAgain}, or start it if it is off`, startOffer(plan));
}

function withOffer(state: string, advice: string, offer: CommandOffer): Progress {
  const next = cardText`Next: ${advice}: ${commandText(offer.command, offer.options)}`;
  return { lines: [state, next], offers: [offer] };
}
