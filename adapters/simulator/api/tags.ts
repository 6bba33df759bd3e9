import type { SimulatedGuest } from '../cluster/state.ts';
import { hasPrivilege, permissionDenied, type RouteCall, requirePrivileges } from './call.ts';
import { splitList } from './formats.ts';
import { maySeeGuest } from './guest-rows.ts';

/** Who may change which tag, and how Proxmox stores tags (pve-guest-common 6.0, source). */

const tagsOf = ({ config }: Pick<SimulatedGuest, 'config'>): string[] => splitList(String(config.tags ?? ''));

export function allowedTags(call: RouteCall): string[] {
  const { 'registered-tags': registered = [], 'user-tag-access': access = {} } = call.state.options;
  const { 'user-allow': mode = 'free', 'user-allow-list': listed = [] } = access;
  const isPrivileged = hasPrivilege(call, '/', 'Sys.Modify');
  const inUse = [...call.state.guests.values()].filter((guest) => maySeeGuest(call, guest)).flatMap(tagsOf);
  if (isPrivileged) return [...new Set([...listed, ...inUse, ...registered])].sort();
  const tags = { none: [], list: listed, existing: [...listed, ...inUse], free: [...listed, ...inUse] }[mode];
  return [...new Set(tags)].filter((tag) => !registered.includes(tag)).sort();
}

/** Only the tags that are added or removed count. */
export function requireTagRights(call: RouteCall, guest: Pick<SimulatedGuest, 'config'>): void {
  const isRemoved = splitList(call.params.delete ?? '').includes('tags');
  if ((call.params.tags === undefined && !isRemoved) || hasPrivilege(call, '/', 'Sys.Modify')) return;
  const { 'registered-tags': registered = [], 'user-tag-access': access = {} } = call.state.options;
  const isFree = (access['user-allow'] ?? 'free') === 'free';
  const allowed = allowedTags(call);
  for (const tag of new Set(tagsOf(guest)).symmetricDifference(new Set(splitList(call.params.tags ?? ''))))
    if (registered.includes(tag) || (!isFree && !allowed.includes(tag)))
      throw permissionDenied(`/, Sys.Modify for modifying tag '${tag}'`);
}

export function storedTags({ state }: RouteCall, value: string): string {
  const { 'case-sensitive': isCaseSensitive, ordering } = state.options['tag-style'] ?? {};
  const tags = [...new Set(splitList(isCaseSensitive ? value : value.toLowerCase()))];
  return (ordering === 'config' ? tags : tags.sort()).join(';');
}

/** The pool that a guest is made into does not count for its tags. */
export function requireRightsForFirstTags(call: RouteCall): void {
  if (call.params.tags === undefined) return;
  requirePrivileges(call, `/vms/${call.params.vmid}`, 'VM.Config.Options');
  requireTagRights(call, { config: {} });
}
