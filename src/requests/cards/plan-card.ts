import { MINUTE, toMs } from '../../core/basics/time-units.ts';
import { notesBesideLeftOut } from '../../core/changes/joint-text.ts';
import type { Card, CardText } from '../../core/chat/card.ts';
import type { ChatPlace } from '../../core/chat/chat.ts';
import type { ChangeCommand, PlanPreview, PreviewOfSeveral, ResultLapse } from '../../core/commands/command.ts';
import type { PolicyVerdict } from '../../core/people/policy.ts';
import { lastTurnOf } from '../../core/plans/due.ts';
import { membersOfPlan } from '../../core/plans/members.ts';
import type { Plan } from '../../core/plans/plan.ts';
import type { AuditEntry, RequestRecord, StepRecord } from '../../core/plans/request.ts';
import { runsSiteScript } from '../../core/plans/script-stop.ts';
import { formatSetTime } from '../../core/plans/set-time.ts';
import { REMOVAL_RECORDS } from '../../core/store/kept-records.ts';
import type { ButtonVerb } from '../../core/store/store.ts';
import { formatDateAndTime } from '../../core/text/format.ts';
import { type AccessMark, decisionFooter } from '../../messages/decision-footer.ts';
import { joinContents } from '../several-guests/joint-content.ts';
import { withEarlierFactsPlaced } from './earlier-facts.ts';
import { contentOfPlan, layOutPlan } from './plan-layout.ts';
import { withFittingProductionWarning } from './production-warning.ts';
import { typedOptionLines } from './typed-options.ts';

export interface RequestCardContext {
  readonly command: ChangeCommand | undefined;
  /** Finds the command of each guest in a request for several. */
  readonly commandNamed?: (name: string) => ChangeCommand | undefined;
  readonly requester: string;
  readonly nameOf: (person: string) => string;
  /** Says who could give the approvals of a role: by name where they are known, and otherwise by the role. */
  readonly approvers: (role: string) => string;
  readonly zone: string;
  /** The account with which admins log in to the nodes. By default it is root. */
  readonly adminLogin?: string | undefined;
  readonly now: number;
  /** What people type before a command on the card's platform. */
  readonly root: string;
  /** Nobody who could approve it sees any of its cards. */
  readonly isHiddenFromApprovers?: boolean;
  /** The card itself calls people: exactly those who can approve, or others such as whoever is on call. */
  readonly calls?: 'approvers' | 'others' | undefined;
  /** An admin must approve it, and the requester is the only one. */
  readonly lacksOtherAdmin?: boolean;
  /** The site's preset, if too few people have the role that must approve. */
  readonly tooFewUnder?: string | undefined;
  /** Buttons that would refuse whoever presses them. */
  readonly refusedButtons?: ReadonlySet<ButtonVerb> | undefined;
  /** What the policies say of the request as it stands. */
  readonly verdict: Pick<PolicyVerdict, 'needs' | 'why' | 'labelChanges' | 'readsProduction'>;
  readonly steps: readonly StepRecord[];
  /** What a waiting card says of other runs on its guest. */
  readonly rivals?: readonly string[];
  /** What it says of an earlier denial in any place, and in this one. */
  readonly denialAt?: ((place: ChatPlace) => Promise<CardText>) | undefined;
  readonly denial?: CardText | undefined;
  /** A later run has ended the state that the result describes, for example by giving a drained node guests again. */
  readonly hasResultEnded?: boolean;
  /** It is set if a later check has found that the result is no longer true. */
  readonly lapse?: ResultLapse | undefined;
  /** Somebody has asked the run to stop, and its current step goes on to its end. */
  readonly stopping?: boolean;
  /** The records of a request that has failed, expired or was cancelled, which say who or what ended it. */
  readonly audit?: readonly Pick<AuditEntry, 'kind' | 'who' | 'body'>[];
  /** Only the requester has asked to stop a risky script, which goes on. */
  readonly stopNeedsSecondPerson?: boolean;
  /** The newest log line of the step under way. */
  readonly log?: string;
}

/** The part of a card's context that is the same in every place. */
export type SharedScene = Omit<RequestCardContext, 'root' | 'refusedButtons'>;

/** The id of a button is short, hard enough to guess, and the same for one plan. Its row in the store says what it means. */
export function buttonRef(request: string, verb: ButtonVerb, fingerprint: string): string {
  return `${request}.${verb}.${fingerprint.slice(0, 8)}`;
}

/** Shows what the request would do: the command's own preview, its dangers, why it is wanted, and its options. */
export function planCard(
  request: RequestRecord,
  scene: RequestCardContext,
): Card & Required<Pick<Card, 'lines' | 'details'>> {
  const { plan } = request;
  const ofSeveral = plan.members && previewOfSeveral(request, scene);
  const preview = ofSeveral ?? previewOf(plan, scene.command);
  const isAlone = ![...scene.verdict.needs, ...request.votes].some(
    ({ kind }) => kind === 'approvals' || kind === 'approve',
  );
  const contentOf = (own: Plan, shown: PlanPreview) => {
    const fitted = withFittingProductionWarning(own, scene.verdict.readsProduction ?? false);
    return contentOfPlan({ ...request, plan: fitted }, shown, isAlone);
  };
  // The risks of a joint plan are those of its members, and are shown with them.
  const notes = ofSeveral?.rows ? notesBesideLeftOut(plan) : plan.notes;
  let content = contentOf(plan.members ? { ...plan, risks: [], notes } : plan, preview);
  let blocks = preview.code;
  let previews = [preview];
  if (plan.members) {
    const members = membersOfPlan(plan).map(({ plan: own }) => {
      const shown = previewOf(own, scene.commandNamed?.(own.command));
      return { plan: own, shown, ...contentOf(own, shown) };
    });
    content = joinContents(plan, content, members, ofSeveral);
    // All guests get the same script and arguments.
    if (runsSiteScript(plan)) blocks = members[0]?.shown.code;
    previews = members.map(({ shown }) => shown);
  }
  const { labelChanges } = scene.verdict;
  const { tone, lines, details } = layOutPlan(request, content, { ...scene, labelChanges });
  // A preview may name a command about this very request, whose id it does not know. People's words stay as typed.
  const withRunId = (text: string) => text.replaceAll('{run}', request.id);
  const fill = (line: CardText) =>
    typeof line === 'string'
      ? line
      : line.map((part) =>
          typeof part === 'object' && 'isCode' in part ? { ...part, says: withRunId(part.says) } : part,
        );
  // A script and its arguments are shown as they run, and a `{run}` in them is their own.
  const showsScript = blocks?.some((block) => block.startsWith('#!'));
  const code = showsScript ? blocks : blocks?.map(withRunId);
  const lastTurn = plan.at && plan.target.vmid === undefined && lastTurnOf(plan);
  const bound = lastTurn
    ? [`No further guest${plan.members ? '' : ' or node'} is begun after ${formatSetTime(lastTurn)}.`]
    : [];
  return {
    title: preview.title,
    tone,
    lines: [
      ...(preview.lead ? [preview.lead] : []),
      ...lines.map(fill),
      ...typedOptionLines(request, scene.command, scene.nameOf, previews),
      ...bound,
    ],
    table: preview.table,
    code,
    details: [...details.map(fill), ...agedFactsLines(request, scene)],
  };
}

/** A plan stores ages as text, and its card may be posted again hours later. */
function agedFactsLines({ createdAt, plan, startedAt }: RequestRecord, { now, zone }: RequestCardContext): string[] {
  if (startedAt !== undefined || plan.observations.length === 0 || now - createdAt < toMs(10 * MINUTE)) return [];
  return [`Ages and figures may be as old as the request (${formatDateAndTime(createdAt, zone)}).`];
}

const previewOf = (plan: Plan, command: ChangeCommand | undefined): PlanPreview =>
  command?.preview(withEarlierFactsPlaced(plan)) ?? { title: plan.title, tone: 'plain', facts: plan.observations };

export function previewOfSeveral(
  { createdAt, plan }: RequestRecord,
  { command, zone }: RequestCardContext,
): PlanPreview & PreviewOfSeveral {
  const plans = membersOfPlan(plan).map((member) => member.plan);
  const request = { leftOut: plan.leftOut ?? [], madeAt: createdAt, zone };
  return { ...previewOf(plan, undefined), ...command?.previewOfSeveral?.(plans, request) };
}

/** Every card of a request ends with its id, its cluster, who asked and who approved. */
export function requestFooter(request: RequestRecord, scene: Pick<RequestCardContext, 'nameOf' | 'steps'>): string {
  const { cluster, id, requester } = request;
  const mark = scene.steps[0]?.state === 'done' ? accessMarkOf(request.plan) : undefined;
  const parts = [decisionFooter(id, cluster, scene.nameOf(requester), mark), describeApproval(request, scene)];
  return parts.filter(Boolean).join(' · ');
}

/** A lockout or readmission is the first step of its plan. */
function accessMarkOf({ steps: [first], target }: Plan): AccessMark | undefined {
  if (first?.probe.kind !== 'book' || first.probe.call.shelf !== REMOVAL_RECORDS) return undefined;
  if (first.probe.call.value !== null) return `removed ${target.id}`;
  return target.identity === undefined ? undefined : `undid ${target.identity}`;
}

function describeApproval(request: RequestRecord, { nameOf }: Pick<RequestCardContext, 'nameOf'>): string {
  if (request.state === 'waiting') return '';
  const votes = request.votes.filter((vote) => vote.fingerprint === request.fingerprint);
  const names = votes.filter((vote) => vote.kind === 'approve').map((vote) => nameOf(vote.person));
  const override = votes.find((vote) => vote.kind === 'break-glass');
  if (override) return `emergency override by ${nameOf(override.person)}`;
  if (names.length > 0) return `approved by ${names.join(', ')}`;
  if (votes.some((vote) => vote.kind === 'proof')) return `account proved by ${nameOf(request.requester)}`;
  if (votes.some((vote) => vote.kind === 'confirm')) return 'confirmed';
  return '';
}
