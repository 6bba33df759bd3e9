import { z } from 'zod';
import { canonicalIp } from '../core/network/ip-addresses.ts';

export const viaProxySetting = z
  .boolean()
  .default(false)
  .describe('Whether to connect through HTTPS_PROXY. NO_PROXY still applies.');

const isHost = (text: string): boolean => /^[a-z0-9][a-z0-9._-]*$/.test(text) || canonicalIp(text) === text;

export const certificateNamesSetting = z
  .record(z.string(), z.string().regex(/^(\*\.)?[\w.-]+$/, 'must be a name such as pve1.example.org'))
  .refine((names) => Object.keys(names).every(isHost), 'must have bare addresses as keys: 192.0.2.11 or fd00::11')
  .optional()
  .describe('For an IP address, the name in its certificate.');
