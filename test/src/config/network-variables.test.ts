import { expect, test } from 'vitest';
import { adoptNetworkVariables } from '../../../src/config/network-variables.ts';
import { clusterWith, openConfigFolder } from './sample-configs.ts';

test('the proxy may stand in bascule.env, and the environment wins in either case', () => {
  const { file, read } = openConfigFolder();
  read(clusterWith('token: x'), { env: 'https_proxy="gate:3128" # ours\nNO_PROXY=file.example\nOTHER=1\n' });
  const env = { no_proxy: 'shell.example' };
  adoptNetworkVariables(file, env);
  expect(env).toEqual({ HTTPS_PROXY: 'gate:3128', no_proxy: 'shell.example' });
});
