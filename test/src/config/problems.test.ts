import { expect, test } from 'vitest';
import { cluster, slack, wrong } from './sample-configs.ts';

const noFingerprint =
  '5:20: clusters.home.fingerprints.0: must be a SHA-256 fingerprint: 32 pairs such as AA:BB:…, without what stands before them';
const badAlerts = [
  ...slack,
  'clusters:',
  '  a:',
  '    urls: [https://a]',
  '    token: x',
  '    alerts: [{slack: C1, severity: bad}, {slak: C1}]',
];
const alertMistakes = [
  '8:26: clusters.a.alerts.0.severity: must be one of notice, warning, error, critical',
  '8:42: clusters.a.alerts.1.slack: is missing',
  '8:43: unknown key slak, did you mean slack?',
];
const tooSmall = [...cluster, 'requestHours: 0', 'pbs: {}', 'people: {a: {roles: [""]}}'];
// biome-ignore format: this is a table
test.each<[string, string[], string[]]>([
  ['an unknown key', [...cluster, 'redonly: true'], ['5:1: unknown key redonly, did you mean readonly?']],
  ['an unknown key deep inside', [...cluster, '    house:', '      ct:', '        memry: 5'], ['7:9: unknown key memry, did you mean memory?']],
  ['an unknown key like no other', [...cluster, 'frobnicate: 1'], ['5:1: unknown key frobnicate']],
  ['an unknown key of a person', ['clusters: {}', 'people:', '  a: {rolls: [admin]}'], ['3:7: unknown key rolls, did you mean roles?']],
  ['several mistakes at once', ['clusters: {}', 'readonly: maybe', 'log: loud'], ['2:1: readonly: must be true or false', '3:1: log: must be one of trace, debug, info, warn, error, silent']],
  ['an id that YAML takes for a number', ['clusters: {}', 'people: {a: {discord: 123456789012345678}}'], ['2:14: people.a.discord: must be text; put it in quotes']],
  ['an address without TLS', ['clusters:', '  a:', '    urls: [https://a, http://b]', '    token: x'], ['3:23: clusters.a.urls.1: must be an address that begins with https://']],
  ['a fingerprint that is none', [...cluster, '    fingerprints: [abc]'], [noFingerprint]],
  ['a time zone that is none', [...cluster, '    zone: Europe/Pariss'], ['5:5: clusters.home.zone: is not an IANA time zone such as Europe/Paris']],
  ['a cluster that cannot be typed', ['clusters: {Home Lab: {}}'], ['1:12: clusters.Home Lab: must be lower-case letters, digits and dashes']],
  ['a store that is neither', ['clusters: {}', 'store: {fil: x}'], ['2:1: store: must be file: with a path, or url: with a PostgreSQL URL']],
  ['a range turned round', [...cluster, '    house: {ct: {range: [200, 100]}}'], ['5:18: clusters.home.house.ct.range: must begin with the smaller number']],
  ['Slack in two ways at once', [...slack, '  signingSecret: x', 'clusters: {}'], ['1:1: slack: give appToken (Socket Mode), or signingSecret and listen (HTTP), not both']],
  ['Slack in no way', ['slack: {botToken: x}', 'clusters: {}'], ['1:1: slack: give appToken (Socket Mode), or signingSecret and listen (HTTP), not both']],
  ['an alert of a severity that there is none of', badAlerts, alertMistakes],
  ['numbers and lists that are too small', tooSmall, ['5:1: requestHours: must be 0.1 or more', '7:22: people.a.roles.0: must not be empty']],
  ['an address that is none', ['clusters: {}', 'github: {apiUrl: nope}'], ['2:10: github.apiUrl: must be an address such as https://example.org']],
  ['no clusters', ['readonly: true'], ['1:1: clusters: is missing']],
  ['nothing but a word', ['hello'], ['1:1: the file: must be a block of settings']],
  ['a variable that is not set', ['slack: {botToken: "${env:NOPE}", appToken: x}', 'clusters: {}'], ['1:19: the environment has no NOPE']],
  ['a secret file that is not there', ['clusters: {}', 'store:', '  url: ${file:nope}'], ['3:8: nope does not exist']],
])('the line and the mistake are named for %s', (_, lines, says) => {
  expect(wrong(...lines)).toEqual(says);
});
