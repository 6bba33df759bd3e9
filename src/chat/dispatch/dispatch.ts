import { withChoicesListed } from '../../commands/list-choices.ts';
import { fixSetTime } from '../../commands/set-time.ts';
import { applyOrdersToCard } from '../../core/alerts/keep-off.ts';
import { GuestsRefused } from '../../core/changes/joint-text.ts';
import type { VisibleLastSeen } from '../../core/cluster/last-seen.ts';
import { type Command, shownCommandName } from '../../core/commands/command.ts';
import { Failed, plainFailure } from '../../core/failure.ts';
import { setTimeAsTyped } from '../../core/plans/set-time.ts';
import { maskOptions } from '../../core/store/audited-options.ts';
import { withDeadline } from '../../core/waiting/bystanders.ts';
import { failureCard } from '../../requests/refusal-cards.ts';
import { readOrRemember } from '../answers/silent-cluster.ts';
import { withWaitingNote } from '../answers/waiting-note.ts';
import { FailedWithButtons, keepingSetTime, storeRefusalButtons } from '../buttons/offer-buttons.ts';
import type { ChatParts } from '../dependencies.ts';
import { assertRolesKnownUnlessStopping } from '../refusals/command-guards.ts';
import { withLinkToNamedGuest } from '../refusals/guest-link.ts';
import { explainGuestNowhere } from '../refusals/guest-nowhere.ts';
import { refuseMoveToOtherCluster } from '../refusals/move-to-other-cluster.ts';
import type { RateLimits } from '../refusals/rate-limits.ts';
import { obstacleToCommand, refusalForSetup } from '../refusals/setup-refusal.ts';
import { needsLookUp, toLongForm } from '../targets/long-form.ts';
import type { HandlerContexts } from './handler-contexts.ts';
import { auditNotRun, type CommandInvocation, nodeOrdersFor } from './invocation.ts';
import { runChangeCommand } from './run-change.ts';
import { runAlertCommand, runControlCommand, runSwitchCommand } from './run-control.ts';
import { runReadCommand } from './run-read.ts';

/** Hands a parsed command to the file that runs its kind. Whatever fails on the way is audited here, and thrown on. */
export class CommandDispatcher {
  /** How often each command was asked for since the start, by its name. */
  readonly counts = new Map<string, number>();
  readonly #parts: ChatParts;
  readonly #contexts: HandlerContexts;
  readonly #limits: RateLimits;

  constructor(parts: ChatParts, contexts: HandlerContexts, limits: RateLimits) {
    this.#parts = parts;
    this.#contexts = contexts;
    this.#limits = limits;
  }

  async run(typed: CommandInvocation, root: string): Promise<void> {
    // Only people read these words, so nothing needs their secrets: no plan, no record and no card.
    const options = maskOptions(typed.parsed.options, ['reason', 'seen']);
    let asked: CommandInvocation = { ...typed, parsed: { ...typed.parsed, options } };
    try {
      asked = await this.#inLongForm(asked);
      asked = { ...asked, parsed: withChoicesListed(asked.parsed, this.#parts.registry, root) };
      const { command } = asked.parsed;
      this.counts.set(command.name, (this.counts.get(command.name) ?? 0) + 1);
      await refuseMoveToOtherCluster(asked, this.#parts);
      if (await this.#refuseForSetup(asked)) return;
      asked = this.#withFixedTime(asked, root);
      const tools = { parts: this.#parts, contexts: this.#contexts, limits: this.#limits, root };
      if ('plan' in command) return await runChangeCommand(command, asked, tools);
      if ('actOnRequest' in command) return await runControlCommand(command, asked, tools);
      if ('actOnAlerts' in command) return await runAlertCommand(command, asked, tools);
      if ('switchMode' in command) return await runSwitchCommand(command, asked, tools);
      return await runReadCommand(command, asked, tools);
    } catch (thrown) {
      const error = await explainGuestNowhere(thrown, asked, this.#contexts, this.#parts);
      if (!(error instanceof Failed)) throw error;
      throw await this.#recordFailure(error, asked);
    }
  }

  async #inLongForm(typed: CommandInvocation): Promise<CommandInvocation> {
    const { ask, cluster, doubt, parsed, person } = typed;
    const { command } = parsed;
    if (!needsLookUp(parsed)) return typed;
    if ('plan' in command) assertRolesKnownUnlessStopping(command, doubt);
    const asker = { person, place: ask.place, cluster };
    const resolve = async (seen?: VisibleLastSeen) => ({
      ...typed,
      parsed: await toLongForm(parsed, asker, this.#parts, this.#contexts, seen),
      seen,
    });
    const lookUp = () => readOrRemember(typed, this.#parts, resolve, resolve);
    const { value } = await withWaitingNote(typed, this.#parts, (onLongWait) => withDeadline(lookUp, [], onLongWait));
    return value;
  }

  /** From here on the option names date and offset, so that no stored line or button can mean another day later. */
  #withFixedTime(asked: CommandInvocation, root: string): CommandInvocation {
    const { ask, cluster = '', parsed, person } = asked;
    const at = fixSetTime(parsed, this.#parts.planning.scene(person, ask.place, cluster), root);
    return at ? { ...asked, at, parsed: { ...parsed, options: { ...parsed.options, at: setTimeAsTyped(at) } } } : asked;
  }

  /** Audits the failure, and returns it with its buttons. */
  async #recordFailure(refusal: Failed, asked: CommandInvocation): Promise<FailedWithButtons> {
    const { failure } = refusal;
    const offers = refusal instanceof GuestsRefused ? refusal.offersFor(asked.parsed.options) : refusal.offers;
    const { command } = asked.parsed;
    // A short form that names nothing is audited under its own name, since it is not known which command was meant.
    const name = command.shortFor ? shownCommandName(command) : command.name;
    const body = { command: name, failure: plainFailure(failure) };
    await auditNotRun(asked, auditKindOfFailure(command), body, this.#parts);
    const card = keepingSetTime(
      { ...failureCard(failure), offers },
      asked.parsed.options,
      asked.ask.place,
      this.#parts,
    );
    return new FailedWithButtons(failure, await storeRefusalButtons(card, asked, this.#parts));
  }

  /** Says whether the command was refused because the bot is not set up for it at that cluster. */
  async #refuseForSetup(invocation: CommandInvocation): Promise<boolean> {
    const { ask, cluster, parsed, person } = invocation;
    if (cluster === undefined) return false;
    const asked = { parsed, cluster, person, place: ask.place };
    const obstacle = await obstacleToCommand(asked, this.#parts);
    if (!obstacle) return false;
    const refusal = await refusalForSetup(asked, obstacle, this.#parts);
    const card = await withLinkToNamedGuest(refusal, { ...asked, input: ask.input }, this.#parts);
    await auditNotRun(invocation, 'refused', { why: obstacle.reasons.join(' '), by: '' }, this.#parts);
    await ask.reply(applyOrdersToCard(card, await nodeOrdersFor(invocation, this.#parts)));
    return true;
  }
}

function auditKindOfFailure(command: Command): string {
  if ('plan' in command) return 'not-planned';
  return command.risk === 'read' ? 'read' : 'refused';
}
