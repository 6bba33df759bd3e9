import { openTempFolder } from '../support/temp-folder.ts';

/** Returns the `config` of a world whose site has these Cedar rules. */
export function sitePolicy(rules: string) {
  const { folder, put } = openTempFolder();
  put('site.cedar', rules);
  return { policy: { directory: folder } };
}
