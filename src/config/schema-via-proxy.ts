import { z } from 'zod';

export const viaProxySetting = z
  .boolean()
  .default(false)
  .describe('Whether to connect through HTTPS_PROXY. NO_PROXY still applies.');
