import { isGuestChange } from '../core/changes/change.ts';
import { changesOfPlan } from '../core/changes/step-changes.ts';
import type { RequestHistory } from '../core/commands/command.ts';
import {
  type GuestVisibility,
  mentionsHiddenGuest,
  redactHiddenGuests,
  redactHiddenGuestsInJson,
  visibilityOfRequester,
} from '../core/people/guest-visibility.ts';
import { membersOfPlan } from '../core/plans/members.ts';
import type { Plan, PlanMember } from '../core/plans/plan.ts';
import type { AuditEntry, RequestRecord } from '../core/plans/request.ts';
import { auditIndexColumns } from '../core/store/audit-chain.ts';
import { firstVisibleRows } from './first-visible.ts';
import { guestsToSee, type PolicyGuest } from './policy-questions.ts';
import { failAsUnknownRequest } from './visible-records.ts';

/**
 * These functions filter requests and their audit for somebody who may see only some guests. Fields alone decide whether
 * a request is shown. Its texts are then masked like outside text, because they quote Proxmox and what people typed.
 */

export interface RequestViewer {
  readonly id: string;
  /** No policy keeps any guest from them, so nothing has to be asked. */
  readonly seesAll: boolean;
  /** Says whether they may see the guest both as a plan knew it and as it is now: it may have left their pool since. */
  sees(guest: PolicyGuest): Promise<boolean>;
  /** Resolves which guests of a cluster are hidden from them. */
  sight(cluster: string): Promise<GuestVisibility>;
  /** Resolves that for every cluster. */
  sights(): Promise<readonly GuestVisibility[]>;
}

/** Their own requests are never hidden from people, so that they can cancel them. */
export async function changesHiddenGuest({ plan, requester }: RequestRecord, viewer: RequestViewer): Promise<boolean> {
  if (viewer.seesAll || requester === viewer.id) return false;
  for (const member of membersOfPlan(plan)) if (await isAboutHiddenGuest(member.plan, viewer)) return true;
  return false;
}

async function isAboutHiddenGuest(plan: Plan, viewer: RequestViewer): Promise<boolean> {
  const guests = guestsToSee(plan);
  for (const guest of guests) if (!(await viewer.sees(guest))) return true;
  // A plan of an earlier version does not list its guests, and a silence names one without changing it.
  const listed = new Set(guests.map(({ cluster, vmid }) => `${cluster}/${vmid}`));
  const sight = await viewer.sight(plan.cluster);
  if (!sight.isLimited) return false;
  if (!plan.guests) {
    for (const { cluster = plan.cluster, vmid } of changesOfPlan(plan).filter(isGuestChange))
      if (!listed.has(`${cluster}/${vmid}`) && (await viewer.sight(cluster)).hides(vmid)) return true;
  }
  return guests.length === 0 && hasHiddenVmid([plan.target, plan.steps], sight);
}

function hasHiddenVmid(value: unknown, sight: GuestVisibility): boolean {
  if (typeof value !== 'object' || value === null) return false;
  if ('vmid' in value && sight.hidden.has(Number(value.vmid))) return true;
  return Object.values(value).some((inner) => hasHiddenVmid(inner, sight));
}

/** Leaves out the requests that change a hidden guest. The others stay whole, since acting on one needs all of it. */
export function withoutHiddenRequests(records: RequestHistory, viewer: RequestViewer): RequestHistory {
  if (viewer.seesAll) return records;
  const ifVisible = async (found: RequestRecord) => ((await changesHiddenGuest(found, viewer)) ? undefined : found);
  const request = async (id: string) => (await ifVisible(await records.request(id))) ?? failAsUnknownRequest(id);
  return {
    ...records,
    request,
    run: async (id) => records.run((await request(id)).id),
    requests: (filter) => firstVisibleRows(filter, records.requests, ifVisible),
  };
}

/** Also takes hidden guests out of the texts: a plan about a visible guest may name others, in a danger or a backup job. */
export function redactedRecords(
  all: RequestHistory,
  viewer: RequestViewer,
  loadRequest: (id: string) => Promise<RequestRecord | undefined>,
) {
  if (viewer.seesAll) return all;
  const records = withoutHiddenRequests(all, viewer);
  const redact = async (request: RequestRecord) => redactRequest(request, await sightOfRequest(request, viewer));
  const redactEntry = async (entry: AuditEntry): Promise<AuditEntry | undefined> => {
    const request = await loadRequest(entry.id);
    if (request && (await changesHiddenGuest(request, viewer))) return undefined;
    if (request) return { ...entry, body: redactHiddenGuestsInJson(entry.body, await sightOfRequest(request, viewer)) };
    const { cluster } = entry.body;
    const sights = typeof cluster === 'string' ? [await viewer.sight(cluster)] : await viewer.sights();
    if (sights.some((sight) => isAboutHidden(entry, sight))) return undefined;
    return { ...entry, body: sights.reduce((body, sight) => redactHiddenGuestsInJson(body, sight), entry.body) };
  };
  return {
    requestsOfTasks: all.requestsOfTasks,
    request: async (id) => redact(await records.request(id)),
    requests: (filter) => firstVisibleRows(filter, records.requests, redact),
    async run(id) {
      const sight = await sightOfRequest(await records.request(id), viewer);
      return redactHiddenGuestsInJson(await all.run(id), sight);
    },
    async audit(id) {
      const entries = await Promise.all((await all.audit(id)).map(redactEntry));
      return entries.filter((entry) => entry !== undefined);
    },
    search: (filter) => firstVisibleRows(filter, all.search, redactEntry),
  } satisfies RequestHistory;
}

/** A guest that was destroyed since is in no list of the cluster, so only the plan still knows that it was hidden. */
async function sightOfRequest({ cluster, plan }: RequestRecord, viewer: RequestViewer): Promise<GuestVisibility> {
  const sight = await viewer.sight(cluster);
  const ofPlan = [...visibilityOfRequester(plan).hidden].filter(([vmid]) => sight.hides(vmid));
  return ofPlan.length === 0 ? sight : { ...sight, hidden: new Map([...ofPlan, ...sight.hidden]) };
}

function redactRequest(request: RequestRecord, sight: GuestVisibility): RequestRecord {
  if (!sight.isLimited) return request;
  const { plan, note, left } = request;
  const steps = redactHiddenGuestsInJson(plan.steps, sight);
  const members = plan.members?.map((member) => redactTexts(member, sight));
  return {
    ...request,
    ...redactHiddenGuestsInJson({ note, left }, sight),
    plan: { ...redactTexts(plan, sight), steps, ...(members && { members }) },
  };
}

function redactTexts<P extends Plan | PlanMember>(plan: P, sight: GuestVisibility): P {
  const { title, intent, observations, notes } = plan;
  // A danger stays on the card even if it is about a hidden guest.
  const risks = plan.risks.map((danger) => ({
    ...danger,
    code: redactHiddenGuestsInJson(danger.code, sight),
    says: redactHiddenGuests(danger.says, sight),
    brief: danger.brief === undefined ? undefined : redactHiddenGuests(danger.brief, sight),
  }));
  return { ...plan, risks, ...redactHiddenGuestsInJson({ title, intent, observations, notes }, sight) };
}

/** An entry that never became a request holds what somebody typed, which may be just the name of a guest. */
function isAboutHidden(entry: AuditEntry, sight: GuestVisibility): boolean {
  if (!sight.isLimited) return false;
  const { guest } = auditIndexColumns(entry);
  if (guest !== null && /^\d+$/.test(guest) && sight.hides(Number(guest))) return true;
  const { actor: _actor, place: _place, command: _command, ...rest } = entry.body;
  const text = JSON.stringify(rest);
  const words = new Set(text.toLowerCase().match(/[\w.-]*\w/g));
  return mentionsHiddenGuest(text, sight) || [...sight.hidden.values()].some((name) => words.has(name.toLowerCase()));
}
