import { afterAll } from 'vitest';
import { machine } from './machine.ts';
import { guestFile } from './start.ts';

/** A script that may call the functions of guest/repository.sh. */
export const withRepository = (script: string): string => `${guestFile('repository.sh')}\n${script}`;

/** The start of a script: the machine's own sources are put aside, and /boot gets the kernel that runs. */
export const PREPARE_PACKAGES = `
  mv /etc/apt/sources.list /etc/apt/sources.list.before
  head -c 1M /dev/zero | tee /boot/vmlinuz-$(uname -r) > /boot/initrd.img-$(uname -r)`;

/** Takes these packages, the repository and all traces of updates from the machine after the tests of a file. */
export function removePackagesAfterAll(names: string): void {
  const script = withRepository(`
    rm -f /run/app-waits /run/app-fails
    while systemctl list-units --no-legend 'bascule-update-*' | grep -q .; do sleep 1; done
    systemctl stop repository || true
    mv /etc/apt/sources.list.before /etc/apt/sources.list
    dpkg --force-all --purge ${names}
    rm -rf $REPO /var/lib/bascule-updates /run/bascule-update-reboot /boot/* /etc/app.conf* /var/log/app-installs /var/cache/apt/archives/*.deb`);
  afterAll(async () => void (await machine.sh(script)));
}
