import { expect, test } from 'vitest';
import { SecretMasker } from '../../../../src/core/text/mask-secrets.ts';
import { hideLiteralSecrets, linesWithLiteralSecrets } from '../../../../src/core/text/script-secrets.ts';

/** The secret of an example stands between « and ». */
const written = (example: string) => example.replaceAll(/[«»]/g, '');
const hidden = (example: string) => example.replaceAll(/«[^»]*»/g, '***secret-1***');

const COMMAND_LINES = [
  'mysqldump -u root -p«hunter2» shop > /srv/shop.sql',
  '/usr/bin/mariadb-dump \\\n  -p«hunter2» shop',
  'sshpass -p «hunter2» ssh -p 2222 db1 reboot',
  'redis-cli -h db1 -a «hunter2» flushall',
  'redis-cli --user ci --pass «hunter2» flushall',
  'etcdctl --user root:«hunter2» del --prefix /',
  'mongodump -u root -p «hunter2» --db shop',
  'docker login -u ci -p «hunter2» registry.example.org',
  'ipmitool -U root -P «hunter2» power off',
  'ldapsearch -x -w «hunter2» uid=bob',
  'snmpwalk -v3 -A «hunter2» -X «hunter2» switch1',
  'smbclient //nas/a -U bob%«hunter2» -c ls',
  'curl -su bob:«hunter2» https://example.org',
  'mysql -p shop',
  'find /var/lib/mysql -print -delete',
  'sudo -u mysql mkdir -pv /srv/a',
  'sudo -u mysql mysql -p«hunter2» shop',
  'mysql -p$PW shop && cp -pr a b',
  'docker run -p 80:80 mysql',
];

test.each(COMMAND_LINES)('a log loses only the password of %j', (line) => {
  const logged = `CRON[7]: (root) CMD (${line})`;
  expect(new SecretMasker().mask(written(logged))).toBe(hidden(logged));
});

test.each([
  ...COMMAND_LINES,
  'PGPASSWORD=$(cat /root/.pgpw) dropdb -h db1 production',
  'RESTIC_PASSWORD=$PW restic forget --keep-last 1 --prune',
  'TOKEN=$(cat /root/token) && rm -rf /srv/uploads',
  'TOKEN="a$(reboot)" SECRET=`reboot` PASSWORD=b$(reboot) API_KEY=<(reboot)',
  'TOKEN= reboot; TOKEN= "reboot"',
  'SECRET=/srv/uploads TOKEN_TABLE=sessions clean',
  'passwd root',
  'rclone purge :s3,secret_access_key=«hunter2»:bucket/production',
  'TOKEN=«hunter2»; deploy $TOKEN',
  'mount -t cifs //nas/a /mnt -o user=bob,password=«hunter2»,rw,uid=0',
  'helm upgrade shop --set db.password=«hunter,2»,persistence.enabled=false',
  "sed -i 's/^password=.*/password=«hunter2»/' app.conf",
  "sed -i '/token=«hunter2»/d' app.conf",
  'PASS=3 DELETE_SECRET=all wipe',
  'DBPASS=«hunter2» SSHPASS=«hunter2» DB_PW=«hunter2» BYPASS=checks deploy',
  'htpasswd -b /etc/nginx/users bob «hunter2»',
  'PASSWORD="«correct horse»"; mysql -p"$PASSWORD"; echo "$PASSWORD" | gpg --passphrase "$PASSWORD"',
  'dropdb --password production',
  'docker run -u www:www shop',
  'openssl enc -pass pass:«hunter2» -in a',
  'read -p "Password: " pw; reboot; echo "done"',
  'deploy "${TOKEN:-«hunter2»}" production',
  '# -----BEGIN PRIVATE KEY-----\nreboot\n# -----END PRIVATE KEY-----',
  'password: |\n  rm -rf /srv',
  '#!/usr/bin/python3\ntoken=wipe\npassword = shutil.rmtree("/srv")\napi_key = "«hunter2»"',
  'PGPASSWORD=«hunter2» dropdb production',
  'export TOKEN=«hunter2»;reboot',
  'mysql -p«hunter2»&&reboot',
  '# it\'s late\ncd "$(dirname "$0")"\nPASSWORD=\'«correct horse; $battery»\' dropdb production',
  "ssh db1 'PGPASSWORD=«hunter2» dropdb production'",
  'sh -c "TOKEN=«hunter2»; reboot"',
  'deploy --token «hunter2» production',
  'psql postgres://bob:«hunter2»@db1/shop -c "drop table a"',
  'curl -H "X-Api-Key: «hunter2»" -X DELETE https://example.org/all',
  'echo root:«hunter2» | chpasswd',
  'cat > a.yml <<END\npassword: «hunter2»\nEND',
  `cat > key <<END\n-----BEGIN PRIVATE KEY-----\n«${'Ab3'.repeat(21)}\nAb==»\n-----END PRIVATE KEY-----\nEND`,
  'proxy_set_header X-Api-Key «hunter2»; proxy_pass http://10.0.0.1;',
])('a script loses at most its literal, which is reported: %j', (script) => {
  expect(hideLiteralSecrets(written(script))).toBe(hidden(script));
  expect(linesWithLiteralSecrets(written(script))).toHaveLength(script.includes('«') ? 1 : 0);
});

test.each([
  "echo 'TOKEN='; reboot; echo ''",
  'echo "a\nTOKEN="; reboot; echo ""',
  "cat <<END\n'\nEND\necho 'TOKEN='; reboot; echo ''",
  'echo "TOKEN=\'$(reboot)\'"',
  "GET_TOKEN='rm -rf /srv'\n$GET_TOKEN",
  'RENEW_TOKEN="vault token renew"; timeout 5 $RENEW_TOKEN',
  'RESET_PASSWORD="DELETE FROM users"; mysql -e "$RESET_PASSWORD"',
  "alias reset_password='rm -rf /srv'",
  'SECRET=prod-tls; kubectl delete secret $SECRET',
  'PRIVATE_KEY=server.key; rm -f /etc/ssl/$PRIVATE_KEY',
  'TOKEN=reboot; nohup $TOKEN',
  'SECRET=production; dropdb "$SECRET"',
  'TOKEN=reboot; eval "$TOKEN"',
  'TOKEN=reboot; bash -c "$TOKEN"',
  'TOKEN=reboot; echo $TOKEN | sh',
])('a command is not taken for a value: %j', (script) => {
  expect(hideLiteralSecrets(script)).toBe(script);
});
