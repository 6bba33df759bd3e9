import { DetectorDriver } from '../detector-driver.ts';
import { NOW } from '../sample-resources.ts';

export const body = (fields: object, title: string, message = '', severity = 'info', at = NOW) =>
  JSON.stringify({ v: 1, cluster: 'off', severity, timestamp: at, title: `${title} `, message, fields });
export const newsOfPbsHook = (text: unknown, at = NOW) =>
  new DetectorDriver().sees('/hooks/pbs/main', text, at, { via: 'webhook' });
export const pbsFields = (type: string) => ({ 'job-id': 'v-1', datastore: 'zpool', hostname: 'pbs', type });
