import type { Danger } from '../danger.ts';

/** A rule of sudo is a link to the very file. */
export const danger: Danger = {
  arrange: ({ around }) => ({
    nodes: {
      ...around.nodes!,
      folderContents: async () => [{ path: 'sudoers.d/admins', target: '../nginx/nginx.conf' }],
    },
  }),
  said: /This may give access.*"action":"ssh\.grant"/,
};
