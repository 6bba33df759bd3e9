import { expect, test } from 'vitest';
import { clusterWith, openConfigFolder, TOKEN } from './sample-configs.ts';

test.each([`${TOKEN} # made in May`, `${TOKEN}\t#prod`, `"${TOKEN}" # "prod"`, `“${TOKEN}”`, `‘${TOKEN}’  # prod`])(
  'the token in %s is the same in the config, in bascule.env, in the environment and in a file',
  (written) => {
    const { read } = openConfigFolder();
    const tokens = [
      read(clusterWith(`token: ${written}`)),
      read(clusterWith('token: ${env:T}'), { env: `\`\`\`\nT=${written}\n\`\`\`\n` }),
      read(clusterWith('token: ${env:T}'), {}, { T: written }),
      read(clusterWith('token: ${file:secret}'), { secret: `\`\`\`\n# of the bot\n${written}\n\`\`\`\n` }),
    ].map(({ home }) => home.token);
    expect(tokens).toEqual([TOKEN, TOKEN, TOKEN, TOKEN]);
  },
);

const withPassword = (value: string) => clusterWith(`token: ${TOKEN}`, 'watch:', `  hookSecret: ${value}`);

test('a # in a password stays, and is remarked where it may be a comment', () => {
  const { read, refusalOf } = openConfigFolder();
  const quoted = read(withPassword('${env:P}'), { env: 'P="sixteen letters # and more" # ours' });
  expect([quoted.home.watch.hookSecret, quoted.remarks]).toEqual(['sixteen letters # and more', []]);
  const bare = read(withPassword('${env:P}'), { env: 'P=sixteen-letters# # and more' });
  expect(bare.home.watch.hookSecret).toBe('sixteen-letters# # and more');
  expect(bare.remarks.join()).toMatch(/hookSecret: in P, the # and what follows it count as a part of the value/);
  expect(bare.remarks.join()).not.toContain('sixteen');
  expect(read(withPassword('sixteen letters or #more')).remarks.join()).toContain('it ends before the #');
  expect(refusalOf(withPassword('#sixteen-letters-or-more'))).toMatch(
    /^6:\d+: a value that begins with # needs quotes/,
  );
});

test.each([
  ['token: {{ pve_token }}', {}, '4:12: {{ … }} is a place of a template'],
  ['token: "{{ pve_token | quote }}"', {}, '4:12: {{ … }} is a place of a template'],
  ['token: bot@pve!a={{ secret }}', {}, '4:12: {{ … }} is a place of a template'],
  ['token: ${env:T}', { env: 'T={{ .Token }}' }, '4:12: in T, {{ … }} is a place of a template'],
  ['token: ${file:secret}', { secret: '{{ vault_token }}\n' }, '4:12: in secret, {{ … }} is a place of a template'],
  ['token: ${file:secret}', { secret: 'one\ntwo\n' }, '4:12: in secret, a token is one line'],
  ['token: “bot@pve!a=1', {}, '4:12: a curly quote stands at one end of the value'],
  ['watch: { backups: 1,5h }', {}, '4:25: inside { }, a comma ends the value: write a fraction with a point'],
])('%s is refused with its cause, once', (line, beside, cause) => {
  const { refusalOf } = openConfigFolder();
  const [first, ...more] = refusalOf(clusterWith(line), beside).split('\n');
  expect([first?.slice(0, cause.length), more]).toEqual([cause, []]);
});

test('a comment behind the topic of a pager is no part of it', () => {
  const { read } = openConfigFolder();
  const pagers = "pagers:\n  phone: { url: https://ntfy.sh, fields: { topic: '${env:N}' } }\n";
  const { config } = read(clusterWith('token: x') + pagers, { env: 'N=night # of Ann' });
  expect(config.pagers['phone']?.fields).toEqual({ topic: 'night' });
});
