# Runs one command where nothing exists but a snapshot (/src, read only), a volume (/dst) and the node's /usr (read
# only), so that no link in either tree, no race and no program of the container reaches the node or another guest.
# bascule-node starts it twice, each time in a new mount namespace:
#   outer SRC DST COMMAND…  as the node's root, to leave all other mounts behind. A user namespace would lock them
#                           together, and keep every snapshot and volume of the node busy until the command ends.
#                           SRC and DST are two handles each, MOUNT:FOLDER. /etc stays, for lxc-usernsexec.
#   inner COMMAND…          as the container's own root, in new network, ipc, pid and uts namespaces too.
# Exit code: the command's, or 125 when the room could not be built.
use strict;
use warnings;
my ($stage, @command) = @ARGV;
local %ENV = (PATH => '/usr/sbin:/usr/bin', LC_ALL => 'C');
my $root = '/mnt';
my %SYS = (open_tree => 428, move_mount => 429, mount_setattr => 442);
my ($AT_FDCWD, $AT_EMPTY_PATH, $AT_RECURSIVE, $CLONE_CLOEXEC, $FROM_EMPTY_PATH) = (-100, 0x1000, 0x8000, 0x8_0001, 4);
my ($RDONLY, $NOSUID_NODEV) = (1, 6);

sub must {
    my @argv = @_;
    return if system({ $argv[0] } @argv) == 0;
    print {*STDERR} "sandbox: @argv[0 .. 1] failed\n";
    exit 125;
}

sub made {
    my ($done, $what) = @_;
    return if $done;
    print {*STDERR} "sandbox: $what: $!\n";
    exit 125;
}

sub call {
    my ($name, @arguments) = @_;
    my $result = syscall $SYS{$name}, @arguments;
    made($result >= 0, $name);
    return $result;
}

sub copy_of {
    my ($path, $flags) = @_;
    return call('open_tree', $AT_FDCWD, $path, $CLONE_CLOEXEC | $flags);
}

# Only of a mount that is in this namespace can a folder be copied. The whole one is left behind with the old root, and
# its handles are closed, since they lead above that folder.
sub copy_of_handles {
    my ($handles) = @_;
    my ($mount, $folder) = map { 0 + $_ } split /:/x, $handles;
    call('move_mount', $mount, '', $AT_FDCWD, $root, $FROM_EMPTY_PATH);
    my $copy = call('open_tree', $folder, '', $CLONE_CLOEXEC | $AT_EMPTY_PATH);
    for my $fd ($mount, $folder) {
        made(open(my $handle, '<&=', $fd), 'handle');
        made(close $handle, 'handle');
    }
    return $copy;
}

sub attach {
    my ($name, $mount, $restrictions) = @_;
    my $change = pack 'QQQQ', $restrictions, 0, 0, 0;
    call('mount_setattr', $mount, '', $AT_EMPTY_PATH, $change, length $change);
    call('move_mount', $mount, '', $AT_FDCWD, "$root/$name", $FROM_EMPTY_PATH);
    return;
}

my $outer = $stage eq 'outer';
my ($src, $dst) = $outer ? map { copy_of_handles($_) } splice @command, 0, 2 : map { copy_of($_, 0) } qw(/src /dst);
must('/usr/bin/mount', '-t', 'tmpfs', '-o', 'size=64k,nr_inodes=64,mode=755,nosuid,nodev', 'sandbox', $root);
for my $name (qw(src dst usr old dev proc tmp), $outer ? qw(etc mnt) : ()) {
    made(mkdir("$root/$name") && chmod(oct 755, "$root/$name"), $name);
}
for my $name (qw(bin sbin lib lib64)) { made(symlink("usr/$name", "$root/$name"), $name) }
made(open(my $null, '>', "$root/dev/null"), 'null');
made(close $null, 'null');
attach('src', $src, $RDONLY | $NOSUID_NODEV);
attach('dst', $dst, $NOSUID_NODEV);
attach('usr', copy_of('/usr', $AT_RECURSIVE), $RDONLY | $NOSUID_NODEV);
attach('etc', copy_of('/etc', 0), $RDONLY | $NOSUID_NODEV) if $outer;
attach('proc', copy_of('/proc', $AT_RECURSIVE), 0);
attach('dev/null', copy_of('/dev/null', 0), 0);
made(chdir($root), 'chdir');
must('/usr/sbin/pivot_root', q{.}, 'old');
made(chdir(q{/}), 'chdir');
must('/usr/bin/umount', '-l', '/old');
made(rmdir('/old'), 'rmdir');
{ no warnings 'exec'; exec { $command[0] } @command }    ## no critic (ProhibitNoWarnings)
print {*STDERR} "sandbox: $command[0]: $!\n";
exit 127;
