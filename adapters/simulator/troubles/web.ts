import { addSites, siteState, webOf } from '../systems/web.ts';
import type { Trouble } from './trouble.ts';

const group = 'Web sites';
const HANGING = 'query.example.org';
const RENEWED = 'metabase.example.org';
const DAY = 86_400;

export const webTroubles: readonly Trouble[] = [
  {
    id: 'site-hangs',
    group,
    label: `Site ${HANGING}`,
    breaks: 'Let its application hang',
    mends: 'Hangs. Let it answer again',
    isWell: ({ world }) => !siteState(world, HANGING).hangs,
    begin({ world }) {
      addSites(world);
      siteState(world, HANGING).hangs = true;
    },
    end({ world }) {
      siteState(world, HANGING).hangs = false;
    },
  },
  {
    id: 'site-certificate',
    group,
    label: `Certificate of ${RENEWED}`,
    breaks: 'Renew its file, but do not reload nginx',
    mends: 'The old one is served. Reload nginx',
    isWell({ world }) {
      const { servedEnds, fileEnds } = siteState(world, RENEWED);
      return servedEnds === fileEnds;
    },
    begin({ world }) {
      const now = Math.floor(world.clock.now() / 1000);
      addSites(world);
      Object.assign(siteState(world, RENEWED), { servedEnds: now + 3 * DAY, fileEnds: now + 63 * DAY });
    },
    end({ world }) {
      const state = siteState(world, RENEWED);
      state.servedEnds = state.fileEnds;
    },
  },
  {
    id: 'proxy-nginx',
    group,
    label: 'nginx in 101 proxy',
    breaks: 'Let it crash',
    mends: 'Crashed. Start it again',
    isWell: ({ world }) => webOf(world).nginxRuns,
    begin({ world }) {
      addSites(world);
      webOf(world).nginxRuns = false;
    },
    end({ world }) {
      webOf(world).nginxRuns = true;
    },
  },
];
