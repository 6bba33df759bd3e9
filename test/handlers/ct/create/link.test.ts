import { test } from 'vitest';
import { requireLinkOn } from '../../../../handlers/ct/create/link.ts';
import { resolveNetworkRequest } from '../../../../handlers/ct/create/network-request.ts';
import { off, unanswered } from '../../../support/commands/scenario.ts';
import { type Context, expectDecision, type Row, right } from './scenario.ts';

const linkDangers = async (vlan: number | undefined, context: Context) => {
  const request = resolveNetworkRequest({}, { ...context.defaults.ct, vlan }, 'Not done');
  return (await requireLinkOn('ovh1', request, context, 'Not done')).risks.map(({ code }) => code);
};

// biome-ignore format: this is a table
test.each<Row<number | undefined>>([
  ['a bridge that cannot be read may not take it', 20, ['vlan-unknown'], unanswered('nodeInterfaces')],
  ['without a tag there are none', undefined, [], unanswered('nodeInterfaces'), unanswered('bridges'), right('SDN.Use')],
  ['a node that is off tells none', 20, [], off('ovh1')],
])('the dangers of a tag: %s', (_name, ...row) => expectDecision(linkDangers, ...row));
