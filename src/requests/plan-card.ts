import type { Card, Text } from '../core/card.ts';
import type { ChangeCommand, Lapse } from '../core/command.ts';
import type { Verdict } from '../core/policy.ts';
import { type RequestRecord, reasonOf, type StepRecord } from '../core/request.ts';
import type { ButtonVerb } from '../core/store.ts';
import { withWords } from '../core/text/said.ts';

/** What the cards of a request share, whatever state it is in. */

export interface CardScene {
  readonly command: ChangeCommand | undefined;
  readonly requester: string;
  readonly nameOf: (person: string) => string;
  /** Who could give the approvals of a role: names where they are known, else the role. */
  readonly approvers: (role: string) => string;
  readonly zone: string;
  readonly now: number;
  readonly root: string;
  /** Nobody who could approve it sees any of its cards. */
  readonly unseen?: boolean;
  /** Buttons that would refuse whoever presses them. */
  readonly refused?: ReadonlySet<ButtonVerb> | undefined;
  /** What policy says of it as it stands. */
  readonly verdict: Pick<Verdict, 'needs' | 'why'>;
  readonly steps: readonly StepRecord[];
  /** What the card of an emergency says of other runs on its guest. */
  readonly rivals?: readonly string[];
  /** A later run has ended what the result says. */
  readonly over?: boolean;
  /** What the result says is not true now. */
  readonly lapse?: Lapse | undefined;
  /** Somebody asked a run to stop, and its step goes on to its end. */
  readonly stopping?: boolean;
  /** The newest log line of the step under way. */
  readonly log?: string;
}

/** Short, unguessable enough, stable for one plan: the button's row in the store says what it means. */
export function buttonRef(request: string, verb: ButtonVerb, fingerprint: string): string {
  return `${request}.${verb}.${fingerprint.slice(0, 8)}`;
}

/** What it would do: the command's own preview, its dangers, and why it is wanted. */
export function planCard(request: RequestRecord, scene: CardScene): Card {
  const { plan } = request;
  const preview = scene.command?.preview(plan) ?? { title: plan.title, tone: 'plain' as const };
  const said = new Set(preview.lines ?? []);
  const risks = [...new Set(plan.risks.map((risk) => risk.says))].filter((line) => !said.has(line));
  const reason = reasonOf(request);
  const isTold = reason === '' || preview.facts?.some(({ value }) => value === reason);
  // What a person is to type about this very request: its id is not known where the preview is made.
  const named = (text: string) => text.replaceAll('{run}', request.id);
  return {
    ...preview,
    lines: [
      ...[...(preview.lines ?? []), ...risks, ...(plan.notes ?? [])].map((line: Text) => withWords(line, named)),
      ...(scene.rivals ?? []),
      ...(isTold ? [] : [`Reason: ${reason}`]),
    ],
    ...(preview.code ? { code: preview.code.map(named) } : {}),
  };
}

/** Who and where, last on every card. */
export function footer(request: RequestRecord, scene: Pick<CardScene, 'nameOf'>): string {
  const { cluster, id, requester } = request;
  return [id, cluster, `asked by ${scene.nameOf(requester)}`, saidYes(request, scene)].filter(Boolean).join(' · ');
}

function saidYes(request: RequestRecord, { nameOf }: Pick<CardScene, 'nameOf'>): string {
  if (request.state === 'waiting') return '';
  const votes = request.votes.filter((vote) => vote.fingerprint === request.fingerprint);
  const names = votes.filter((vote) => vote.kind === 'approve').map((vote) => nameOf(vote.person));
  const override = votes.find((vote) => vote.kind === 'break-glass');
  if (override) return `EMERGENCY OVERRIDE by ${nameOf(override.person)}`;
  if (names.length > 0) return `approved by ${names.join(', ')}`;
  if (votes.some((vote) => vote.kind === 'proof')) return `account proved by ${nameOf(request.requester)}`;
  return votes.some((vote) => vote.kind === 'confirm') ? `confirmed by ${nameOf(request.requester)}` : '';
}
