import type { ClusterState } from './state.ts';

/** A deleted token leaves its rights in `user.cfg`. Each reader skips them with a warning, until the next write. */

type UserConfig = Pick<ClusterState, 'acl' | 'tokens'>;

const isLeftOver = ({ tokens }: UserConfig, ugid: string) => ugid.includes('!') && !tokens.has(ugid);

export const validAcl = (state: UserConfig) => state.acl.filter(({ ugid }) => !isLeftOver(state, ugid));

export const userConfigWarnings = (state: UserConfig): string[] =>
  state.acl.flatMap(({ ugid }) => (isLeftOver(state, ugid) ? `user config - ignore invalid acl token '${ugid}'` : []));
