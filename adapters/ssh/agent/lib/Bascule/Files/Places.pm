package Bascule::Files::Places;

# Where a path of a container lies.

use strict;
use warnings;
use utf8;

use Fcntl qw(O_DIRECTORY S_ISBLK);

use Bascule::Answers qw(bad_input fault visible);
use Bascule::Exporter qw(import);
use Bascule::Files::Binds qw(bind_place must_not_be_raw);
use Bascule::Files::Disks qw(disk_path disk_source loop_image parsed_disk);
use Bascule::Files::Mounts qw($O_PATH init_pid open_beneath);
use Bascule::Files::Paths qw(is_dump mount_of path_of version_name);
use Bascule::Files::Snapshots qw(rbd_devices rbd_image release_forgotten_snapshots snapshots_at);
use Bascule::Files::Vzdump qw(require_dump);
use Bascule::Guests::Config qw(guest_config local_config);
use Bascule::Guests::Running qw(guest_state);
use Bascule::Node::Files qw(file_text);
use Bascule::Storage::Config qw(known_storages mount_table parsed_volume);
use Bascule::Storage::Volumes qw(mounted_root must_be_where_proxmox_looks require_volume);

our @EXPORT_OK = qw(is_place_of_record place_of require_snapshot);

# A place says where a path of a container lies: {vmid, config, path, point (the mount point inside, '' for /), relative,
# settings, storage, volume, dataset, root (on the node)}. With `volume` the path is relative to that volume's root, which
# is how replicas of guests on other nodes are read.
sub place_of {
    my ($args) = @_;
    my ($vmid, $path, $named) = ($args->{vmid}, path_of($args), $args->{volume});
    my $what = 'nothing was done';
    bad_input("volume does not belong to guest $vmid") if $named && $named->{owner} != $vmid;
    my $config = $named ? local_config($vmid) : guest_config($vmid);
    my $mount  = $named ? { key => $named->{volume}, point => '', relative => substr $path, 1 } : mount_of($config, $path);
    must_not_be_raw($vmid, $config, $path) if !$named;
    return bind_place($vmid, $config, $path, $mount) if !$named && $mount->{settings}{volume} =~ m{\A/(?!dev/)}x;
    my $disk   = $named ? undef : parsed_disk($mount->{settings}{volume}, known_storages());
    my $wanted = $named // $disk // parsed_volume($mount->{settings}{volume});
    my $where  = visible($path, 300) . " is on $mount->{key} of CT $vmid";
    fault('refused', $what, "$where, which belongs to guest $wanted->{owner}", 'only files on its own volumes have versions here') if $wanted && $wanted->{owner} != $vmid;
    return disk_place($vmid, $config, $path, $mount, $disk) if $disk;
    my $dataset = $wanted && $wanted->{volume} =~ /\A(?:subvol|basevol)-/x && require_volume($what, $vmid, $wanted);
    fault('unavailable', $what, "$where, which is not a volume of a storage that Bascule can read", 'check pct config and pvesm status') if !$dataset;
    my $root = mounted_root($what, $dataset);
    must_be_where_proxmox_looks($what, $dataset, $root) if $config;
    return { vmid => $vmid, config => $config, path => $path, %{$mount}{qw(point relative settings)}, %{$dataset}{qw(storage volume)}, dataset => $dataset, root => $root };
}

# Tells whether a restore's record is about this place. The `volume` of a bind mount is its source. Before 1.5.0 a record
# had only the volume's name, and meant the first data set of that name that zfs listed.
sub is_place_of_record {
    my ($place, $record) = @_;
    return $record->{dataset} eq $place->{dataset}{dataset} && $record->{volume} eq $place->{volume} if defined $record->{dataset};
    return $place->{dataset}{first_of_its_name} && $record->{volume} eq $place->{volume};
}

sub require_snapshot {
    my ($place, $from, $guid) = @_;
    my ($snapshot) = is_dump($from) ? require_dump($place, $from) : grep { version_name($_) eq $from } snapshots_at($place);
    fault('not-found', 'nothing was done', "$place->{dataset}{dataset} has no snapshot $from", 'file.versions lists them') if !$snapshot;
    fault('changed', 'nothing was done', (is_dump($from) ? 'the backup' : 'the snapshot') . " $from is another one now (guid $snapshot->{guid})", 'list the versions again') if defined $guid && $snapshot->{guid} ne $guid;
    return $snapshot;
}

# Returns a place as place_of does, plus `disk`, and one of `root`, `mounted` and `stopped`.
sub disk_place {
    my ($vmid, $config, $path, $mount, $disk) = @_;
    release_forgotten_snapshots();
    my %place = (
        vmid => $vmid, config => $config, path => $path, %{$mount}{qw(point relative settings)}, disk => $disk,
        storage => $disk->{storage}{id}, volume => $disk->{name}, dataset => { dataset => $disk->{volid} },
        source => disk_source($disk),
    );
    return { %place, root => disk_path($disk) } if $disk->{is_folder};
    return { %place, stopped => 1 } if guest_state($vmid) eq 'STOPPED';
    return { %place, running_mount(\%place) };
}

# Finds the file system that a running container has at the mount point. A container can mount something else there,
# such as its bind mount of the node's own disk, so the device must be that of the volume. `pin` keeps the file system
# alive: mounting its device then only gives another view of it, even if the container stops meanwhile.
sub running_mount {
    my ($place) = @_;
    my ($vmid, $point, $what) = ($place->{vmid}, $place->{point}, 'nothing was done');
    my $pid = init_pid($vmid, 10) // fault('conflict', $what, "CT $vmid is starting or stopping", 'try again');
    my ($row) = grep { $_->{point} eq $point } reverse mount_table($pid);
    my ($name) = $row ? (file_text("/sys/dev/block/$row->{device}/uevent") // '') =~ m{^DEVNAME=([\w/-]+)$}mx : ();
    if (defined $name && sysopen my $root, "/proc/$pid/root", $O_PATH | O_DIRECTORY) {
        my $pin = open_beneath($root, $point =~ s{\A/}{}rx, $O_PATH | O_DIRECTORY);
        if ($pin && (stat $pin)[0] == (stat "/dev/$name")[6] && is_device_of("/dev/$name", $place->{disk})) {
            return (mounted => { %{$row}, path => "/dev/$name", pin => $pin });
        }
    }
    my $why = "CT $vmid does not have $place->{disk}{volid} mounted at " . visible($point || q{/}, 200);
    return fault('conflict', $what, $why, 'check findmnt inside the container, or restart it');
}

sub is_device_of {
    my ($device, $disk) = @_;
    return scalar grep { $_ eq $device } rbd_devices(rbd_image($disk, q{-})) if $disk->{storage}{type} eq 'rbd';
    my @volume = stat disk_path($disk) or return 0;
    return S_ISBLK($volume[2]) ? $volume[6] == (stat $device)[6] : loop_image($device) eq "@volume[0, 1]";
}

1;
