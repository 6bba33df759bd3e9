package Bascule::Files::Disks;

# A container's volumes that are not on ZFS.
# Such a volume is a folder of the node (a subvolume), or a file system on a block device or in an image.

use strict;
use warnings;
use utf8;

use Errno ();
use Fcntl qw(O_RDONLY O_RDWR);

use Bascule::Answers qw(fault unreadable);
use Bascule::Commands qw(command failure_reason ok);
use Bascule::Exporter qw(import);
use Bascule::Files::Mounts qw(new_mount);
use Bascule::Files::Paths qw(plain_path);
use Bascule::Settings qw(%PROGRAM);
use Bascule::Storage::Config qw($VOLUME_NAME);

our @EXPORT_OK = qw(
    bytes_free_at bytes_free_in content_folder disk_path disk_source is_full loop_image mount_image must_be_in_reach
    must_fit_storage parsed_disk trusted_value why_stopped with_local_storage
);

$PROGRAM{pvesm} = '/usr/sbin/pvesm';

# Besides the files themselves, a file system writes its journal and tables.
my $SPARE_BYTES = 16_777_216;

# Only root writes storage.cfg, the kernel's tables and this program's notes, so what they say can be untainted.
sub trusted_value {
    my ($value) = @_;
    return ($value =~ /\A(.*)\z/xs)[0];
}

# Proxmox has the storage `local` also when storage.cfg does not name it.
sub with_local_storage {
    my ($storages) = @_;
    return { local => { id => 'local', type => 'dir', path => '/var/lib/vz', here => 1 }, %{$storages} };
}

# Returns the folder in which a storage keeps `images` or `backup`, or nothing if it does not keep files.
sub content_folder {
    my ($storage, $content) = @_;
    my $path = $storage->{path};
    $path //= "/mnt/pve/$storage->{id}" if $storage->{type} =~ /\A(?:nfs|cifs|cephfs|glusterfs)\z/x;
    return if !defined $path;
    my %folders = (images => 'images', backup => 'dump', ($storage->{'content-dirs'} // '') =~ /(\w+)=([^,;\s]+)/gx);
    return plain_path("$path/$folders{$content}");
}

# Parses STORAGE:NAME into {volid, storage (its settings), name, owner, is_folder}, unless that storage is ZFS.
sub parsed_disk {
    my ($written, $storages) = @_;
    my ($volid, $id, $folder, $name) = $written =~ m{\A(([A-Za-z][\w.-]*):(?:(\w[\w.-]*)/)*(\w[\w.+-]*))\z}xa or return;
    my $storage = with_local_storage($storages)->{$id};
    return if !$storage || $storage->{type} eq 'zfspool';
    # A file belongs to the guest in whose folder it lies. LINSTOR puts the number at the end of a name.
    my ($owner) = (($folder // '') =~ /\A([0-9]+)\z/x, $name =~ /\A$VOLUME_NAME/x, $name =~ /_([0-9]+)\z/x);
    return if !defined $owner;
    my $is_folder = $name =~ /[.]subvol\z/x && defined content_folder($storage, 'images');
    return { volid => $volid, storage => $storage, name => $name, owner => $owner, is_folder => $is_folder };
}

# Returns the device, image or folder of a volume, or of its snapshot on LVM-thin or btrfs.
sub disk_path {
    my ($disk, $snapshot) = @_;
    my ($storage, $name) = @{$disk}{qw(storage name)};
    if ($storage->{type} =~ /\Alvm(?:thin)?\z/x) {
        return "/dev/$storage->{vgname}/" . (defined $snapshot ? "snap_${name}_$snapshot" : $name);
    }
    my $images = content_folder($storage, 'images');
    return disk_fact('pvesm', 'path', $disk->{volid}) =~ s/\s+\z//rx if !defined $images;
    my $image = $storage->{type} eq 'btrfs' && $name =~ s/[.]raw\z//x ? '/disk.raw' : '';
    return "$images/$disk->{owner}/$name" . (defined $snapshot ? "\@$snapshot" : '') . $image;
}

sub disk_fact {
    my ($name, @arguments) = @_;
    my $said = command($name, \@arguments, {});
    return $said->{out} if ok($said);
    return fault('unavailable', 'nothing was done', "$name said: " . failure_reason($said), 'check pvesm status');
}

# Containers that have the same data are found by paths of the node. A device has none, so its id stands for one.
sub disk_source {
    my ($disk) = @_;
    return $disk->{is_folder} ? disk_path($disk) : "/$disk->{volid}";
}

sub why_stopped {
    my ($place) = @_;
    return "CT $place->{vmid} is stopped, and its files on $place->{storage} can be reached only while it runs";
}

sub must_be_in_reach {
    my ($place, $what) = @_;
    return if !$place->{stopped};
    return fault('conflict', $what, why_stopped($place), 'start it first');
}

# ---- loop devices -----------------------------------------------------------------------------------------------

my %LOOP = (GET_STATUS64 => 0x4c05, CONFIGURE => 0x4c0a, GET_FREE => 0x4c82, AUTOCLEAR => 4);

# Returns the device and inode of the file behind a loop device, and '' for any other device.
sub loop_image {
    my ($device) = @_;
    return '' if $device !~ m{\A/dev/loop[0-9]+\z}x;
    sysopen my $loop, $device, O_RDONLY or return '';
    my $status = "\0" x 232;
    return ioctl($loop, $LOOP{GET_STATUS64}, $status) ? join q{ }, unpack 'QQ', $status : '';
}

# Mounts the ext4 in an open file. The loop device is read-only if the handle is, and the kernel frees it with the mount.
sub mount_image {
    my ($image, @flags) = @_;
    sysopen my $control, '/dev/loop-control', O_RDWR or return;
    # Another process can take the free device first.
    for (1 .. 20) {
        my $number = ioctl $control, $LOOP{GET_FREE}, 0 or return;
        my $device = sprintf '/dev/loop%d', $number;
        sysopen my $loop, $device, O_RDWR or return;
        my $settings = pack 'L @60 L @304', fileno $image, $LOOP{AUTOCLEAR};
        return new_mount('ext4', $device, @flags) if ioctl $loop, $LOOP{CONFIGURE}, $settings;
        return if !$!{EBUSY};
    }
    return;
}

# ---- free space -------------------------------------------------------------------------------------------------

# Returns the bytes that others than the node's root may still write in the file system of a path.
sub bytes_free_at {
    my ($path) = @_;
    my ($blocks, $size) = disk_fact('stat', '-f', '-c', '%a %S', '--', $path) =~ /\A([0-9]+)[ ]([0-9]+)$/x
      or unreadable('stat printed no free space');
    return $blocks * $size;
}

sub bytes_free_in {
    my ($place) = @_;
    return $place->{dataset}{free} if !$place->{disk};
    return bytes_free_at($place->{root} // "/proc/$$/fd/" . fileno $place->{mounted}{pin});
}

sub bytes_free_in_pool {
    my ($pool) = @_;
    my @report = (qw(--noheadings --nosuffix --units b -o), 'lv_size,data_percent,lv_health_status');
    my ($size, $percent, $trouble) = disk_fact('lvs', @report, $pool) =~ /\A\s*([0-9]+)\s+([0-9.]+)\s*(\w*)/x
      or fault('unavailable', 'nothing was done', "it is unknown how full the thin pool $pool is", "check lvs $pool");
    return $trouble =~ /\A(?:out_of_data|metadata_read_only)\z/x ? 0 : int($size * (100 - $percent) / 100);
}

# A thin volume or an image can promise more than there is beneath it. Using that up would stall every guest there.
# $left is the path of a partial copy. It stays when the full storage has made the file system read-only.
sub must_fit_storage {
    my ($place, $bytes, $what, $left) = @_;
    return if !$place->{mounted};
    my $storage = $place->{disk}{storage};
    my $pool = $storage->{type} eq 'lvmthin' && "$storage->{vgname}/$storage->{thinpool}";
    return if !$pool && !defined content_folder($storage, 'images');
    my $free = $pool ? bytes_free_in_pool($pool) : bytes_free_at(disk_path($place->{disk}));
    my $need = $bytes + $SPARE_BYTES;
    return if $need <= $free;
    my $why = ($pool ? "the thin pool $pool" : "the storage $storage->{id}") . " is full: it takes $need bytes, $free are free";
    my $next = 'extend it, or delete what is not needed there';
    fault('conflict', $what, $why, "$next; nothing was changed") if !defined $left;
    return fault('conflict', $what, "$why; still there: $left",
        "$next. Then reboot the container if its disk is read-only, and delete that folder");
}

sub is_full {
    my ($result) = @_;
    return scalar $result->{err} =~ /No\sspace\sleft|quota\sexceeded|Wrote\sonly\s[0-9]+\sof/x;
}

1;
