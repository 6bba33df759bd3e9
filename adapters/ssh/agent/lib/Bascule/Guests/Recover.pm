package Bascule::Guests::Recover;

# The guest of a node that is off, started from its replica here. Aside.pm enters the verbs.

use strict;
use warnings;
use utf8;

use JSON::PP ();

use Bascule::Answers qw(false fault flag one_line true);
use Bascule::Cluster::Quorum qw(quorum_members);
use Bascule::Commands qw($DRY_RUN command failure_reason ok record_dry_run);
use Bascule::Exporter qw(import);
use Bascule::Fields qw(a_text a_vmid);
use Bascule::Guests::Discard qw(running_tasks);
use Bascule::Guests::Running qw(guest_state);
use Bascule::Guests::Unlock qw(read_pve_file);
use Bascule::Settings qw($COROSYNC $MEMBERS $NODES $VM_PIDS);
use Bascule::Storage::Config qw(disk_settings is_shared known_storages);
use Bascule::Storage::Snapshots qw(snapshots_of);
use Bascule::Storage::Volumes qw(datasets);

our @EXPORT_OK = qw(
    %GUEST config_of guest_adopt guest_adopt_probe guest_lost guest_return guest_return_probe is_member membership
    move_config must_be_away must_be_idle must_be_quorate must_be_silent must_be_stopped reported_config settings_in
    volumes_in
);

sub a_guest_type {
    my ($name, $value) = @_;
    return a_text($name, $value, qr/\A(lxc|qemu)\z/x, 'lxc or qemu');
}

# Reads the members from the cluster file system: {here, quorate, node => {NAME => {id, online, ip}}}.
sub membership {
    my $text = read_pve_file($MEMBERS);
    my $told = eval { JSON::PP->new->utf8->max_depth(4)->decode($text) };
    my ($here) = ref $told eq 'HASH' ? ($told->{nodename} // '') =~ /\A([A-Za-z0-9-]{1,63})\z/x : ();
    # A host without a cluster names only itself. So does a node whose corosync has not started.
    return { here => $here, quorate => 1, node => { $here => { online => 1 } } } if defined $here && !$told->{nodelist} && !-e $COROSYNC;
    fault('unavailable', 'nothing was done', "$MEMBERS does not name the nodes of a cluster", 'are pve-cluster and corosync running on this node?')
      if !defined $here || ref $told->{nodelist} ne 'HASH' || ref $told->{cluster} ne 'HASH';
    return { here => $here, quorate => $told->{cluster}{quorate} ? 1 : 0, node => $told->{nodelist} };
}

# The cluster file system learns of its members a moment after it has quorum, so corosync must miss the node as well.
sub is_member {
    my ($members, $node) = @_;
    my $entry = $members->{node}{$node} or fault('not-found', 'nothing was done', "there is no node $node in this cluster", 'check its name');
    return 1 if $entry->{online};
    my $result = command('corosync-quorumtool', ['-siH'], { wait => 15, limit => 262_144 });
    my @present = quorum_members($result->{out});
    fault('unavailable', 'nothing was done', 'corosync-quorumtool said: ' . failure_reason($result), 'is corosync running?') if !@present;
    return scalar grep { $_->{nodeid} == $entry->{id} } @present;
}

sub config_of {
    my ($node, $type, $vmid) = @_;
    return "$NODES/$node/" . ($type eq 'lxc' ? 'lxc' : 'qemu-server') . "/$vmid.conf";
}

# Reads the current settings of a guest, without its snapshots.
sub settings_in {
    my ($path, $vmid) = @_;
    fault('not-found', "guest $vmid was not found", "there is no $path", 'list the guests again: it may have moved') if !-f $path;
    my ($now) = split /^\[/mx, read_pve_file($path), 2;
    return { map { /\A([a-z][a-z0-9_]*)\s*:\s*(.*?)\s*\z/x ? ($1 => $2) : () } split /\n/x, $now // '' };
}

# Only these settings are reported. None may hold a secret, as the password for cloud-init does.
my $TOLD = qr/\A(?:lock|onboot|boot|bootdisk|hookscript|cicustom|hostname|name|memory|cores|sockets|rootfs|(?:net|mp|dev|hostpci|usb|virtiofs|scsi|virtio|sata|ide|efidisk|tpmstate)[0-9]{1,3}|efidisk0)\z/x;

# Returns the raw LXC lines that use something of the node, as lxc0, lxc1 and so on, without the password of a share. Other
# raw lines may hold secrets.
sub raw_node_dependencies {
    my ($path) = @_;
    my ($now) = split /^\[/mx, read_pve_file($path), 2;
    my @ties = grep { /\Alxc[.](?:mount[.]entry|idmap|include)\b/x } split /\n/x, $now // '';
    return map { ("lxc$_" => one_line($ties[$_] =~ s/\bpass\w*=[^,\s]*//grx)) } grep { $_ < 64 } 0 .. $#ties;
}

# Lists the finished snapshots of a config, each with its disks and its saved memory.
sub snapshot_disks_in {
    my ($path) = @_;
    my @snapshots;
    for my $section (split /^(?=\[)/mx, read_pve_file($path)) {
        my ($name) = $section =~ /\A\[([A-Za-z][\w-]{0,39})\]/ax or next;
        next if $section !~ /^snaptime:/mx || $section =~ /^snapstate:/mx;
        my %disks = $section =~ /^(rootfs|vmstate|(?:mp|scsi|virtio|sata|ide|efidisk|tpmstate)[0-9]{1,3}):[ ]*(.*)$/gmx;
        push @snapshots, { name => $name, disks => { map { $_ => one_line($disks{$_}) } keys %disks } };
    }
    return @snapshots;
}

# Returns the part of an answer that describes a config. $more matches settings that are told besides the usual ones.
sub reported_config {
    my ($path, $vmid, $more) = @_;
    my $now = settings_in($path, $vmid);
    my @snapshots = snapshot_disks_in($path);
    my @told = grep { $_ =~ $TOLD || ($more && $_ =~ $more) } keys %{$now};
    return (config => { raw_node_dependencies($path), map { $_ => one_line($now->{$_}) } @told }, @snapshots ? (snapshots => \@snapshots) : ());
}

sub guest_lost {
    my ($args) = @_;
    my ($vmid, $from) = @{$args}{qw(vmid from)};
    my $members = membership();
    my %reported = reported_config(config_of($from, $args->{type}, $vmid), $vmid);
    return { vmid => $vmid, from => $from, here => $members->{here}, quorate => flag($members->{quorate}), member => flag(is_member($members, $from)), %reported };
}

# Lists the static addresses of a guest. A container has them in netN, a VM in ipconfigN.
sub addresses_in {
    my ($now) = @_;
    return map { ($now->{$_} =~ m{(?:\A|,)ip=([0-9]{1,3}(?:[.][0-9]{1,3}){3})(?:/|,|\z)}x, $now->{$_} =~ m{(?:\A|,)ip6=([0-9A-Fa-f]{0,4}:[0-9A-Fa-f:.]{1,40})(?:/|,|\z)}x) }
      grep { /\A(?:net|ipconfig)[0-9]{1,2}\z/x } sort keys %{$now};
}

# Lists every address under which the cluster knows a node.
sub addresses_of {
    my ($members, $node) = @_;
    my ($entry) = grep { /^\s*name:\s*\Q$node\E\s*$/mx } read_pve_file($COROSYNC) =~ /\bnode\s*\{([^{}]*)\}/gx;
    my %address = map { $_ => 1 } map { /\A([0-9A-Za-z][0-9A-Za-z.:-]{1,252})\z/x ? $1 : () }
      $members->{node}{$node}{ip} // '', ($entry // '') =~ /^\s*ring[0-7]_addr:\s*(\S+)\s*$/gmx;
    fault('unavailable', 'nothing was done', "the addresses of $node are not known here, so whether it still answers cannot be checked", "check $COROSYNC") if !%address;
    my @sorted = sort keys %address;
    return @sorted;
}

sub answers_ping {
    my ($address) = @_;
    my $result = command('ping', ['-n', '-q', '-c', '2', '-W', '1', $address], { wait => 10, limit => 65_536 });
    return defined $result->{code} && $result->{code} == 0;
}

# No answer to a ping proves nothing. But an answer stops the recovery, since two copies of the guest would run.
sub must_be_silent {
    my ($what, $members, $vmid, $from, $now) = @_;
    for my $address (addresses_of($members, $from)) {
        fault('conflict', $what, "$from still answers at $address, so its guests may run", "switch $from off, then ask again") if answers_ping($address);
    }
    for my $own (addresses_in($now)) {
        fault('conflict', $what, "$own still answers, the address of guest $vmid", "find out who answers there: it may be this guest, still running on $from") if answers_ping($own);
    }
    return;
}

sub move_config {
    my ($what, $old, $new) = @_;
    return record_dry_run('mv', [$old, $new]) if $DRY_RUN;
    # The cluster file system itself refuses a second config with that number on another node.
    fault('conflict', $what, "there is a $new already", 'check both files on this node') if -e $new;
    return rename($old, $new) || fault('refused', $what, "$old cannot be moved: $!", 'check that this node has quorum: pvecm status');
}

sub must_be_quorate {
    my ($what, $members) = @_;
    return if $members->{quorate};
    return fault('conflict', $what, "$members->{here} has no quorum", 'bring a node or the network back first');
}

sub must_be_away {
    my ($what, $members, $from) = @_;
    must_be_quorate($what, $members);
    fault('conflict', $what, "$from is a member of the cluster", 'use the guest there, or migrate it') if is_member($members, $from);
    return;
}

sub guest_adopt {
    my ($args) = @_;
    my ($vmid, $type, $from) = @{$args}{qw(vmid type from)};
    my $what = "guest $vmid was not taken over";
    my $members = membership();
    must_be_quorate($what, $members);
    my $new = config_of($members->{here}, $type, $vmid);
    return { vmid => $vmid, node => $members->{here}, changed => false() } if -f $new;
    must_be_away($what, $members, $from);
    my $old = config_of($from, $type, $vmid);
    must_be_silent($what, $members, $vmid, $from, settings_in($old, $vmid));
    # The pings took seconds. By now the node may be back, and start the guest itself.
    must_be_away($what, membership(), $from);
    move_config($what, $old, $new);
    return { vmid => $vmid, node => $members->{here}, changed => true() };
}

sub place_probe {
    my ($vmid, $type, $wanted, $before) = @_;
    return { state => 'already', evidence => "$vmid belongs to $wanted" } if -f config_of($wanted, $type, $vmid);
    return { state => 'absent', evidence => "$vmid still belongs to $before" } if -f config_of($before, $type, $vmid);
    return { state => 'unknown', evidence => "$vmid belongs neither to $wanted nor to $before" };
}

sub guest_adopt_probe {
    my ($args) = @_;
    return place_probe($args->{vmid}, $args->{type}, membership()->{here}, $args->{from});
}

sub must_be_stopped {
    my ($what, $vmid, $type, $next) = @_;
    my $runs = $type eq 'lxc' ? guest_state($vmid) ne 'STOPPED' : -e "$VM_PIDS/$vmid.pid";
    fault('conflict', $what, 'it runs here', $next) if $runs;
    return;
}

# A start that is under way has no process yet.
sub must_be_idle {
    my ($what, $vmid) = @_;
    my ($task) = grep { $_->{id} eq "$vmid" && $_->{type} !~ /proxy\z/x } running_tasks();
    fault('conflict', $what, 'a task of it still runs: ' . one_line($task->{upid}), 'wait for it, or stop it') if $task;
    return;
}

# Lists the volumes that a guest runs on, without CDs, cloud-init drives and bind mounts.
sub volumes_in {
    my ($now) = @_;
    my @disks = map { disk_settings($now->{$_}) } sort grep { /\A(?:rootfs|(?:mp|scsi|virtio|sata|ide|efidisk|tpmstate)[0-9]+)\z/x } keys %{$now};
    return grep { /\A[A-Za-z][A-Za-z0-9_.-]*:/x } map { $_->{volume} } grep { ($_->{media} // '') ne 'cdrom' } @disks;
}

sub has_only_shared_disks {
    my ($now) = @_;
    my @ids = map { s/:.*//srx } volumes_in($now) or return 0;
    my $storages = known_storages();
    return !grep { !is_shared($storages->{$_}) } @ids;
}

# A guest may only go back while nothing was written here, because then the other node has the newer data.
sub must_be_untouched {
    my ($what, $vmid, $type, $now) = @_;
    my $keep = 'leave it here, and its replication disabled, until somebody has checked both copies';
    must_be_idle($what, $vmid);
    must_be_stopped($what, $vmid, $type, $keep);
    # Both nodes see the same disks.
    return if has_only_shared_disks($now);
    my @datasets = datasets($vmid);
    fault('conflict', $what, 'whether anything was written is unknown: it has no ZFS volume on this node', $keep) if !@datasets;
    for my $dataset (@datasets) {
        my ($last) = reverse grep { $_->{class} eq 'replication' } snapshots_of(undef, $dataset);
        fault('conflict', $what, "$dataset->{dataset} was never replicated to this node", $keep) if !$last;
        my $result = command('zfs', ['get', '-Hp', '-o', 'value', "written\@$last->{name}", $dataset->{dataset}], { wait => 30 });
        my ($bytes) = ok($result) ? $result->{out} =~ /\A([0-9]{1,19})\s*\z/x : ();
        fault('unavailable', $what, 'zfs said: ' . failure_reason($result), $keep) if !defined $bytes;
        fault('conflict', $what, "$bytes bytes were written to $dataset->{dataset} since", $keep) if $bytes > 0;
    }
    # Somebody may have started it while ZFS was asked.
    must_be_stopped($what, $vmid, $type, $keep);
    return;
}

# Undoes guest.adopt, whether the other node is back or not.
sub guest_return {
    my ($args) = @_;
    my ($vmid, $type, $to) = @{$args}{qw(vmid type to)};
    my $what = "guest $vmid was not given back to $to";
    my $members = membership();
    must_be_quorate($what, $members);
    fault('not-found', $what, "there is no node $to in this cluster", 'check its name') if !$members->{node}{$to};
    my ($old, $new) = map { config_of($_, $type, $vmid) } $members->{here}, $to;
    return { vmid => $vmid, node => $to, changed => false() } if -f $new;
    fault('not-found', $what, "there is no $old", 'list the guests again: it may have moved') if !-f $old;
    must_be_untouched($what, $vmid, $type, settings_in($old, $vmid));
    move_config($what, $old, $new);
    return { vmid => $vmid, node => $to, changed => true() };
}

sub guest_return_probe {
    my ($args) = @_;
    return place_probe($args->{vmid}, $args->{type}, $args->{to}, membership()->{here});
}

our %GUEST = (vmid => [\&a_vmid, 1], type => [\&a_guest_type, 1]);

1;
