import { findNewerTwin, mayTwinRun, type Twin } from '../../../src/core/twins/twin.ts';
import type { OnwardWay } from './intent.ts';
import type { RestoreRoute } from './other-clusters.ts';

/** Decides whether a guest may be set aside, and how it goes on in the other cluster. */

export interface SetAsideQuestion {
  readonly hostsBot: boolean;
  readonly isRunning: boolean;
  /** It has not run since its restore. */
  readonly neverRan?: boolean;
  readonly backsUp: boolean;
  readonly twins: readonly Twin[];
  readonly routes: readonly RestoreRoute[];
}

export type SetAsideRefusal =
  | { readonly refusal: 'hosts-bot' | 'stale' | 'nowhere-to-go' | 'no-backup' }
  | { readonly refusal: 'cannot-restore'; readonly route: RestoreRoute };

export interface SetAsideLeave {
  /** Its backup goes this way. A twin that is not backed up needs none. */
  readonly route?: RestoreRoute;
  readonly onward?: OnwardWay;
  /** What it has written may be in no twin and no backup. */
  readonly leavesDataBehind: boolean;
}

export function judgeSetAside(question: SetAsideQuestion): SetAsideRefusal | SetAsideLeave {
  const { backsUp, hostsBot, isRunning, neverRan, twins } = question;
  if (hostsBot) return { refusal: 'hosts-bot' };
  const newer = findNewerTwin(twins, isRunning);
  // A standby copy has only the data of its backup, while its twin goes on.
  const isBehind = newer !== undefined || (neverRan && twins.some(mayTwinRun));
  if (isBehind && backsUp) return { refusal: 'stale' };
  const twin = newer ?? twins.find(mayTwinRun) ?? twins[0];
  if (twin && !backsUp) return leaveToTwin(twin, twin === newer, isRunning);

  // A twin in a cluster that the asker may not see has no route.
  const ofTwin = question.routes.filter(({ cluster }) => cluster === twin?.cluster);
  const routes = ofTwin.length > 0 ? ofTwin : question.routes;
  const open = routes.filter(({ obstacle }) => !obstacle);
  const route = open.find(({ backup }) => backsUp || backup);
  if (route) {
    const way = route.cluster === twin?.cluster ? 'overwrite' : 'restore';
    return { route, onward: { cluster: route.cluster, way }, leavesDataBehind: !backsUp };
  }
  if (open.length > 0) return { refusal: 'no-backup' };
  // A cluster that has the storage is more likely the one that is meant.
  const nearest = routes.find(({ obstacle }) => obstacle?.kind !== 'lacks-storage') ?? routes[0];
  return nearest ? { refusal: 'cannot-restore', route: nearest } : { refusal: 'nowhere-to-go' };
}

/** Even a stale twin that runs may have taken work that the other has never seen. */
function leaveToTwin({ cluster, state }: Twin, isStale: boolean, isRunning: boolean): SetAsideLeave {
  const leavesDataBehind = isRunning || !isStale;
  const goesOnThere = state === 'runs' || (state === 'stopped' && isStale);
  return goesOnThere ? { onward: { cluster, way: 'fetch' }, leavesDataBehind } : { leavesDataBehind };
}
