package Bascule::Questions::Copies;

# The question about copies: the guids of snapshots, which zfs send carries along under any name.

use strict;
use warnings;
use utf8;

use Time::HiRes ();

use Bascule::Answers qw(absent fault flag one_line true);
use Bascule::Commands qw(output_of);
use Bascule::Config::Node qw(may_touch node_config);
use Bascule::Node::Files qw(file_text folder_names);
use Bascule::Registry qw(%QUESTION);
use Bascule::Settings qw($NODE %PROGRAM $QUESTION_WAIT);
use Bascule::Storage::Config qw(config_sections disk_settings is_shared known_storages node_mounts storages);
use Bascule::Storage::Volumes qw(bytes_number is_zfs_here pool_of);

$PROGRAM{zpool} = '/usr/sbin/zpool';

# A series is the snapshots of a data set whose names differ only in their digits. For the two most frequent series, the
# times of the newest four show the interval. For a few other series only the time of the newest is read.
my $COPIES_RHYTHM = 4;
my $COPIES_LIVELY = 2;
my $COPIES_SERIES = 6;

# A copy that lags is matched by older snapshots of the guest's disk. These are the limits per series and per node.
my $COPIES_OLDER     = 50;
my $COPIES_ALL_OLDER = 30_000;

my $COPIES_AT_ONCE = 2000;
my $COPIES_NAME    = qr{[A-Za-z0-9_.:/ -]{1,255}}x;

# Calls $each with the columns of every line while zfs prints them, since all of them may be too many to keep.
sub copies_each_line {
    my ($arguments, $end, $each, $codes) = @_;
    my $rest = '';
    my $take = sub {
        my @lines = split /\n/x, $rest . $_[0], -1;
        $rest = pop @lines;
        $each->(split /\t/x) for @lines;
        return length $rest < 65_536;
    };
    my $wait = $end - Time::HiRes::time();
    fault('in-doubt', 'nothing was read', 'zfs takes too long to list the snapshots', 'try again') if $wait <= 0;
    output_of('zfs', ['list', '-Hp', @{$arguments}], { wait => $wait, take => $take, codes => $codes });
    return;
}

# Returns the storages by id: `pool` is set for ZFS on this node, `shared` where every node sees the storage.
sub copies_storages {
    my %storages;
    # A machine that only receives copies has neither guests nor storages.
    my $has_guests = grep { folder_names($_) } qw(/etc/pve/lxc /etc/pve/qemu-server);
    for my $said (values %{ $has_guests ? known_storages() : storages() // {} }) {
        $storages{ $said->{id} } = { shared => is_shared($said), pool => is_zfs_here($said) ? $said->{pool} : undef };
    }
    return \%storages;
}

# Finds the data set that holds a folder or device of the node. Returns nothing if it is on shared storage.
sub copies_bind_source {
    my ($path, $mounts) = @_;
    return { dataset => $1 } if $path =~ m{\A/dev/zvol/(.+)\z}x;
    return {} if $path =~ m{\A/dev/}x;
    while (!$mounts->{ $path || '/' }) { $path =~ s{/[^/]*\z}{}x or return {} }
    my ($type, $source) = @{ $mounts->{ $path || '/' } };
    return if $type =~ /\A(?:nfs4?|cifs|smb3|ceph|fuse[.].+|tmpfs)\z/x;
    return $type eq 'zfs' ? { dataset => $source, mountpoint => one_line($path || '/') } : {};
}

# Parses a disk line of a guest's config. Returns nothing unless only this node has that disk.
sub copies_disk {
    my ($key, $value, $storages, $mounts) = @_;
    my %said = %{ disk_settings($value) };
    my $source = $said{volume};
    # Only the volume's own name marks a cloud-init drive, since a storage or a folder may have that word in its name.
    my $is_cloud_init = $source =~ m{[:/]vm-[0-9]+-cloudinit(?:[.]\w+)?\z}x;
    return if $is_cloud_init || ($said{media} // '') eq 'cdrom' || ($said{shared} // '0') ne '0';
    my %disk = (key => $key, source => one_line($source));
    if ($source =~ m{\A/}x) {
        my $bound = copies_bind_source($source, $mounts) or return;
        return { %disk, %{$bound}, excluded => true() };
    }
    # A linked clone names its base first.
    my ($id, $volume) = $source =~ m{\A([^:]+):(?:.*/)?([^/]+)\z}x or return;
    my $storage = $storages->{$id} // {};
    return if $storage->{shared};
    $disk{dataset}  = "$storage->{pool}/$volume" if defined $storage->{pool};
    $disk{excluded} = true() if ($said{replicate} // '1') eq '0';
    return \%disk;
}

sub copies_guests {
    my ($storages) = @_;
    my $mounts = node_mounts();
    my @guests;
    for my $folder (qw(/etc/pve/lxc /etc/pve/qemu-server)) {
        for my $vmid (map { /\A([0-9]{3,9})[.]conf\z/x } folder_names($folder)) {
            my $config = (file_text("$folder/$vmid.conf") // '') =~ s/^\[.*//msrx;
            my %lines = $config =~ /^(rootfs|(?:mp|scsi|virtio|sata|ide|efidisk|tpmstate)[0-9]{1,3}):[ ]*(.+?)[ ]*$/gmx;
            push @guests, { vmid => 0 + $vmid, disks => [map { copies_disk($_, $lines{$_}, $storages, $mounts) } sort keys %lines] };
        }
    }
    return @guests;
}

# Returns for each data set {series => {name => [[position, guid, snapshot], …]}, newest, replicated}, oldest snapshot
# first.
sub copies_snapshots {
    my ($end) = @_;
    my (%found, $place);
    # With these columns alone ZFS need not open each snapshot, which is many times as fast.
    copies_each_line([qw(-t snapshot -s createtxg -o), 'name,guid'], $end, sub {
        my ($dataset, $name, $guid) = "@_" =~ /\A(?=[A-Za-z])($COPIES_NAME)@($COPIES_NAME)[ ]([0-9]{1,20})\z/x or return;
        my $own = $found{$dataset} //= { series => {} };
        $own->{ends_replicated} = $name =~ /\A__replicate_/x;
        return $own->{replicated} = 1 if $own->{ends_replicated};
        my $series = $own->{series}{ $name =~ tr/0-9//dr } //= [];
        push @{$series}, [++$place, $guid, "$dataset\@$name"];
        shift @{$series} if @{$series} > $COPIES_OLDER;
        return $own->{newest} = $guid;
    });
    return \%found;
}

# Picks the snapshots whose times are to be read: {series name => snapshots, newest first}.
sub copies_sample {
    my ($series) = @_;
    my @recent = sort { $series->{$b}[-1][0] <=> $series->{$a}[-1][0] } keys %{$series};
    my @lively = sort { $series->{$b}[-$COPIES_RHYTHM][0] <=> $series->{$a}[-$COPIES_RHYTHM][0] }
      grep { @{ $series->{$_} } >= $COPIES_RHYTHM } @recent;
    my %sample = map { $_ => [$series->{$_}[-1]] } splice @recent, 0, $COPIES_SERIES;
    $sample{$_} = [reverse @{ $series->{$_} }[-$COPIES_RHYTHM .. -1]] for splice @lively, 0, $COPIES_LIVELY;
    return \%sample;
}

# Reads when these snapshots were made. One that was pruned meanwhile is left out, and makes zfs exit with 1.
sub copies_times {
    my ($end, @names) = @_;
    my %made;
    while (my @some = splice @names, 0, $COPIES_AT_ONCE) {
        copies_each_line([qw(-t snapshot -o), 'name,creation', @some], $end, sub { $made{ $_[0] } = bytes_number($_[1]) }, [0, 1]);
    }
    return \%made;
}

# Returns at most $most guids. The newest of every series come first, so that hourly snapshots do not crowd out daily ones.
sub copies_older {
    my ($series, $most) = @_;
    my @guids;
    for my $back (1 .. $COPIES_OLDER) {
        push @guids, map { $_->[-$back][1] } grep { @{$_} >= $back } @{$series}{ sort keys %{$series} };
        last if @guids >= $most;
    }
    return join ' ', splice @guids, 0, $most;
}

# These data sets are not reported: those of guests that this node does not allow, and Proxmox's own replicas.
sub copies_left_out {
    my ($config, $storages, $found) = @_;
    my %pools = map { $_->{pool} => 1 } grep { defined $_->{pool} } values %{$storages};
    # After a failover, source and target of a job change places only with its next run.
    my %replicated = map { $_->[1] =~ /\A([0-9]+)-/x ? ($1 => 1) : () }
      grep { ($_->[2]{target} // '') eq $NODE || ($_->[2]{source} // '') eq $NODE } config_sections(file_text('/etc/pve/replication.cfg') // '');
    return grep {
        my ($pool, $vmid) = m{\A(.+)/(?:subvol|basevol|vm|base)-([0-9]+)-[^/]+\z}x;
        defined $vmid && (!may_touch($config, $vmid) || $replicated{$vmid} && $pools{$pool} && $found->{$_}{replicated})
    } keys %{$found};
}

sub copies_datasets {
    my ($found, $told, $used, $end) = @_;
    my @datasets;
    copies_each_line(['-t', 'filesystem,volume', '-o', 'name,guid,written'], $end, sub {
        my ($name, $id, $written) = @_;
        return if !$told->{$name};
        my $own = $found->{$name} // { series => {} };
        my %dataset = (name => one_line($name), id => one_line($id), sample => copies_sample($own->{series}));
        if ($used->{$name} && defined $own->{newest}) {
            $dataset{newest}    = $own->{newest};
            $dataset{unchanged} = flag($written eq '0' && !$own->{ends_replicated});
            $dataset{older}     = copies_older($own->{series}, int $COPIES_ALL_OLDER / keys %{$used});
        }
        return push @datasets, \%dataset;
    });
    my $made = copies_times($end, map { $_->[2] } map { @{$_} } map { values %{ $_->{sample} } } @datasets);
    for my $dataset (@datasets) {
        my $sample = delete $dataset->{sample};
        $dataset->{series} = { map { $_ => join ' ', map { "$_->[1]\@$made->{ $_->[2] }" } grep { defined $made->{ $_->[2] } } @{ $sample->{$_} } } keys %{$sample} };
    }
    return \@datasets;
}

sub copies_facts {
    my $end = Time::HiRes::time() + $QUESTION_WAIT - 2;
    my %health = output_of('zpool', ['list', '-H', '-o', 'name,health']) =~ /^([^\t\n]+)\t(\S+)$/gmx or absent('there is no ZFS pool');
    my ($config, $storages) = (node_config(), copies_storages());
    my @all    = copies_guests($storages);
    my @guests = grep { may_touch($config, $_->{vmid}) } @all;
    my %used   = map { $_ => 1 } map { $_->{dataset} // () } map { @{ $_->{disks} } } @guests;
    $health{ pool_of($_) } //= 'EXPORTED' for keys %used;
    my $found  = copies_snapshots($end);
    my %told   = map { $_ => 1 } grep { defined $found->{$_}{newest} } keys %{$found};
    delete @told{ copies_left_out($config, $storages, $found), map { $_->{dataset} // () } map { @{ $_->{disks} } } @all };
    return {
        vmids => $config->{vmids},
        # zfs list silently leaves out a pool that is suspended or not imported.
        suspended => [map { one_line($_) } grep { $health{$_} !~ /\A(?:ONLINE|DEGRADED)\z/x } sort keys %health],
        guests    => \@guests,
        datasets  => copies_datasets($found, { %told, %used }, \%used, $end),
    };
}

$QUESTION{copies} = { run => \&copies_facts };

1;
