import type { ParsedCommand } from '../../commands/parse.ts';
import { NO_ORDERS, type NodeOrders } from '../../core/alerts/keep-off.ts';
import type { IncomingCommand } from '../../core/chat/chat.ts';
import type { VisibleLastSeen } from '../../core/cluster/last-seen.ts';
import type { ShowProgress } from '../../core/commands/command.ts';
import type { Person } from '../../core/people/person.ts';
import type { SetTime } from '../../core/plans/plan.ts';
import { auditedOptions } from '../../core/store/audited-options.ts';
import type { NewAuditEntry } from '../../core/store/store.ts';
import type { ChatParts } from '../dependencies.ts';
import type { RateLimits } from '../refusals/rate-limits.ts';
import { deliveryId, refusalRecord } from '../refusals/refusals.ts';
import type { HandlerContexts } from './handler-contexts.ts';

/** A command that has been parsed, with who asked, where, and about which cluster. */
export interface CommandInvocation {
  readonly ask: IncomingCommand;
  readonly person: Person;
  /** Why the person's roles could not be looked up, if they could not. */
  readonly doubt?: string;
  /** When the command came, by `performance.now()`. */
  readonly cameAtMs: number;
  readonly parsed: ParsedCommand;
  readonly cluster: string | undefined;
  /** The moment that `at:` means, once that is fixed. */
  readonly at?: SetTime;
  /** Lines for the answer, which say what could not be searched for the name that was typed. */
  readonly unsearched?: readonly string[];
  /** It is there once the cluster has turned out to be silent, so that nobody waits for it again. */
  readonly seen?: VisibleLastSeen | undefined;
  /** The cluster is one of several that the command asks at once. */
  readonly isAmongOthers?: true;
  /** It came from a button, so only that person sees the answer, and a request's card is posted as a message of its own. */
  readonly isFromButton?: true;
  /** The id of the request whose card had that button. */
  readonly offeredBy?: string | undefined;
}

/** What every kind of command is run with. */
export interface DispatchTools {
  readonly parts: ChatParts;
  readonly contexts: HandlerContexts;
  readonly limits: RateLimits;
  /** What people type before a command where this one was asked. */
  readonly root: string;
}

/** No answer and no refusal may send people to a node that an alert says must stay off. */
export async function nodeOrdersFor({ cluster }: CommandInvocation, { incidents }: ChatParts): Promise<NodeOrders> {
  if (cluster === undefined) return NO_ORDERS;
  return incidents.orders(cluster);
}

/** The work goes on when its progress cannot be delivered. */
export function progressFor({ ask }: CommandInvocation, { log }: ChatParts): ShowProgress {
  return async (card) => {
    try {
      await ask.reply({ ...card, private: true });
    } catch (error) {
      log.warn({ error: String(error) }, 'the progress of a command could not be delivered');
    }
  };
}

export async function auditNotRun(
  asked: CommandInvocation,
  kind: string,
  reasons: NewAuditEntry['body'],
  { clock, store }: ChatParts,
): Promise<void> {
  const body = { ...auditBody(asked), ...reasons };
  await store.audit([refusalRecord({ ...auditHeader(asked, kind), at: clock.now(), body })]);
}

export const auditHeader = ({ ask, person }: CommandInvocation, kind: string) => ({
  id: deliveryId(ask),
  kind,
  who: person.id,
});

export const auditBody = ({ ask, cluster, parsed }: CommandInvocation): NewAuditEntry['body'] => ({
  command: parsed.command.name,
  ...auditedOptions(parsed.command, parsed.options),
  cluster: cluster ?? null,
  actor: { ...ask.actor },
  place: { ...ask.place },
});
