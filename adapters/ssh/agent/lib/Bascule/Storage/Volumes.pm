package Bascule::Storage::Volumes;

# The volumes of a guest: each is its storage and its whole data set.
# Proxmox numbers disks per storage, so two volumes of one container are often both called subvol-104-disk-0.

use strict;
use warnings;
use utf8;

use Bascule::Answers qw(fault one_line);
use Bascule::Commands qw(command failure_reason ok);
use Bascule::Exporter qw(import);
use Bascule::Guests::Config qw(config_elsewhere local_config);
use Bascule::Node::Files qw(file_text);
use Bascule::Storage::Config qw(
    $STORAGES $VOLUME_NAME disk_settings enabled_storages known_storages node_mounts parsed_volume
);

our @EXPORT_OK = qw(
    bytes_number datasets is_zfs_here mounted_root must_be_listed must_be_where_proxmox_looks named_disks pool_of
    require_storage require_volume unknown_line zfs_datasets
);

my $DATASET_NAME = qr{[A-Za-z][A-Za-z0-9_.:/% -]*}x;

sub bytes_number {
    my ($text) = @_;
    return defined $text && $text =~ /\A([0-9]{1,19})\z/x ? $1 + 0 : undef;
}

# Lists every data set: {dataset, type, used, refer, free, snapshots (bytes), mounted, mountpoint}.
sub zfs_datasets {
    my ($what) = @_;
    my $list = command('zfs', ['list', '-Hp', '-t', 'filesystem,volume', '-o', 'name,type,used,refer,mounted,mountpoint,available,usedbysnapshots'], { wait => 30 });
    fault('unavailable', $what, 'zfs said: ' . failure_reason($list), 'check zpool status') if !ok($list);
    my @found;
    for my $line (split /\n/x, $list->{out}) {
        my ($name, $type, $used, $refer, $mounted, $mountpoint, $free, $snapshots) = split /\t/x, $line;
        my ($dataset) = defined $mountpoint ? $name =~ /\A($DATASET_NAME)\z/x : ();
        unknown_line($what, $line) if !defined $dataset;
        push @found, {
            dataset => $dataset, type => $type, used => bytes_number($used), refer => bytes_number($refer), free => bytes_number($free),
            snapshots => bytes_number($snapshots), mounted => $mounted eq 'yes', belongs_at => $mountpoint,
            mountpoint => $mounted eq 'yes' && $mountpoint =~ m{\A(/[^\0\n]*)\z}x ? $1 : undef,
        };
    }
    return @found;
}

# An unknown line ends the call: if it were skipped, its data set or snapshot would seem not to exist.
sub unknown_line {
    my ($what, $line) = @_;
    return fault('unavailable', $what, 'zfs printed a line that Bascule does not understand: ' . one_line($line), 'report this');
}

sub pool_of {
    my ($dataset) = @_;
    return $dataset =~ s{/.*}{}srx;
}

# zfs list leaves out a pool that is suspended or not imported, and still exits with 0. The kernel tells the two apart
# without touching a disk.
sub must_be_listed {
    my ($what, $dataset, $listed) = @_;
    my $pool = pool_of($dataset);
    return if grep { pool_of($_->{dataset}) eq $pool } @{$listed};
    my ($state) = (file_text("/proc/spl/kstat/zfs/$pool/state") // '') =~ /\A([A-Z]+)$/x;
    my $name = one_line($pool);
    fault('unavailable', $what, "the ZFS pool $name is not imported, or cannot be read, so what is on it is unknown", "on the node: zpool status $name, then zpool import") if !defined $state;
    my $next = $state eq 'SUSPENDED' ? "reconnect its disks, then on the node: zpool clear $name" : "on the node: zpool status $name";
    return fault('unavailable', $what, "the ZFS pool $name is " . lc($state) . ', so what is on it is unknown', $next);
}

# Lists the disks of a config that have the name of a ZFS volume: {key, storage, volume, owner, replicated}.
sub named_disks {
    my ($config) = @_;
    my @disks;
    for my $key (sort grep { /\A(?:rootfs|(?:mp|scsi|virtio|sata|ide|efidisk|tpmstate)[0-9]{1,3})\z/x } keys %{ $config ? $config->{now} : {} }) {
        my $said = disk_settings($config->{now}{$key});
        my $disk = parsed_volume($said->{volume}) or next;
        push @disks, { %{$disk}, key => $key, replicated => scalar(($said->{replicate} // '1') !~ /\A(?:0|no|off|false)\z/ix) };
    }
    return @disks;
}

sub is_zfs_here {
    my ($storage) = @_;
    return $storage && $storage->{type} eq 'zfspool' && $storage->{here} && length $storage->{pool};
}

sub require_storage {
    my ($what, $storages, $id) = @_;
    return $storages->{$id} // fault('unavailable', $what, "$STORAGES has no storage $id, so it is unknown where its volumes lie", 'check pvesm status');
}

# Collects what is needed to find the volumes of a guest of any node: {vmid, here, disks, storages, listed}.
sub volume_survey {
    my ($vmid, $what) = @_;
    my $local = local_config($vmid);
    return { vmid => $vmid, here => !!$local, disks => [named_disks($local || scalar config_elsewhere($vmid))], storages => known_storages(), listed => [zfs_datasets($what)] };
}

# Picks the data sets that are volumes of the guest, each with its storage, volume and role (rootfs, mp0; none if the guest
# is on another node). A data set of such a name in another place, like rpool/backup/subvol-103-disk-0, is somebody's copy.
sub volumes_in {
    my ($survey) = @_;
    my $storages = $survey->{storages};
    my @zfs = grep { is_zfs_here($_) } @{$storages}{ sort keys %{$storages} };
    my (@volumes, %earlier);
    for my $row (@{ $survey->{listed} }) {
        my ($parent, $volume, $owner) = $row->{dataset} =~ m{\A(.+)/($VOLUME_NAME)\z}x or next;
        next if $owner != $survey->{vmid};
        my $namesakes = $earlier{$volume}++;
        # Two storages may name one pool.
        my @ids = map { $_->{id} } grep { $_->{pool} eq $parent } @zfs or next;
        my %is_its = map { $_ => 1 } @ids;
        my ($disk) = grep { $_->{volume} eq $volume && $is_its{ $_->{storage} } } @{ $survey->{disks} };
        push @volumes, {
            %{$row}, volume => $volume, storage => $disk ? $disk->{storage} : $ids[0], role => $disk && $survey->{here} ? $disk->{key} : undef,
            first_of_its_name => !$namesakes,
        };
    }
    return @volumes;
}

# Lists all volumes of a guest on this node, replicas included. The call ends if some of them cannot be known.
sub datasets {
    my ($vmid) = @_;
    my $what = "the volumes of guest $vmid are unknown";
    my $survey = volume_survey($vmid, $what);
    my @volumes = volumes_in($survey);
    my @expected = map { require_storage($what, $survey->{storages}, $_->{storage}) } grep { $survey->{here} || $_->{replicated} } @{ $survey->{disks} };
    # Without a config, any storage may hold what was not found.
    @expected = enabled_storages('zfspool') if !@{ $survey->{disks} } && !$survey->{here} && !@volumes;
    must_be_listed($what, $_->{pool}, $survey->{listed}) for grep { is_zfs_here($_) } @expected;
    return @volumes;
}

# Finds the storage of a volume that was named without one.
sub only_storage {
    my ($what, $survey, $volume) = @_;
    my $storages = $survey->{storages};
    my @ids = grep { is_zfs_here($storages->{$_}) } map { $_->{storage} } grep { $_->{volume} eq $volume } @{ $survey->{disks} }, volumes_in($survey);
    my %by_pool = map { $storages->{$_}{pool} => $_ } @ids;
    my @names = sort map { one_line("$_:$volume") } values %by_pool;
    fault('conflict', $what, "$volume may be " . join(' or ', @names), 'name it with its storage; a bot that does not is too old') if @names > 1;
    return $ids[0] if @ids;
    must_be_listed($what, $_->{pool}, $survey->{listed}) for grep { is_zfs_here($_) } enabled_storages('zfspool');
    return fault('not-found', $what, "$volume is not a ZFS volume of this node", 'ask the node it is on');
}

# Finds one volume of a container by {storage, volume}. The result is a row of volumes_in, plus `path`, where Proxmox takes
# its files from. Returns nothing when its storage is not ZFS.
sub require_volume {
    my ($what, $vmid, $wanted) = @_;
    my $survey  = volume_survey($vmid, $what);
    my $volume  = $wanted->{volume};
    my $storage = require_storage($what, $survey->{storages}, $wanted->{storage} // only_storage($what, $survey, $volume));
    return if $storage->{type} ne 'zfspool';
    my $volid = one_line("$storage->{id}:$volume");
    fault('not-found', $what, "$volid is not a ZFS volume of this node", 'ask the node it is on') if !is_zfs_here($storage);
    must_be_listed($what, $storage->{pool}, $survey->{listed});
    my ($found) = grep { $_->{dataset} eq "$storage->{pool}/$volume" && $_->{type} eq 'filesystem' } volumes_in($survey);
    fault('not-found', $what, "$volid is not a ZFS volume of this node", 'ask the node it is on') if !$found;
    return { %{$found}, storage => $storage->{id}, path => ($storage->{mountpoint} // "/$storage->{pool}") =~ s{/*\z}{/$volume}rx };
}

# Finds the folder where a data set is mounted. A copy that was sent with its mount point can be mounted over it.
sub mounted_root {
    my ($what, $dataset) = @_;
    my ($name, $root) = @{$dataset}{qw(dataset mountpoint)};
    my $mounts = node_mounts();
    ($root) = map { m{\A(/.*)\z}xs } grep { "@{ $mounts->{$_} }" eq "zfs $name" } sort keys %{$mounts} if !defined $root && $dataset->{mounted};
    fault('unavailable', $what, "$name is not mounted on this node", "zfs mount $name") if !defined $root;
    my ($type, $source) = @{ $mounts->{$root} // [''] };
    fault('unavailable', $what, one_line("$source is mounted over $name, at $root"), 'check zfs list -o name,mounted,mountpoint') if $type eq 'zfs' && $source ne $name;
    return $root;
}

# Proxmox does not ask ZFS where a volume is mounted: the container gets what is at the mountpoint of its storage.
sub must_be_where_proxmox_looks {
    my ($what, $volume, $root) = @_;
    return if $volume->{path} eq $root;
    my @there = stat $volume->{path} or return;
    return if "@there[0, 1]" eq join q{ }, (stat $root)[0, 1];
    return fault('unavailable', $what, one_line("$volume->{dataset} is mounted at $root, but Proxmox gives the container $volume->{path}"), 'correct the mountpoint of the storage or of the data set');
}

1;
