import { configSchema } from '../../../../src/config/schema.ts';
import type { Observation } from '../../../../src/core/alerts/news.ts';
import { SYSTEM_NAMES } from '../../../../src/core/systems/systems.ts';

export const seen = (endpoint: string, data: unknown, status = 200): Observation => ({
  cluster: 'off',
  at: 1,
  via: 'ovh1',
  endpoint,
  status,
  data,
});
export const config = configSchema.parse({
  clusters: {
    off: {
      // They are asked beside the looks, which these tests count.
      systems: { ignore: SYSTEM_NAMES },
      urls: ['https://ovh1.example:8006'],
      token: 'a@pve!b=c',
    },
  },
  pbs: { vault: { cluster: 'off', url: 'https://pbs.example:8007', token: 'a@pbs!b:c' } },
});
