
# ---- guests -------------------------------------------------------------------------------------------------

# These name the guest of the call. It can be a VM only for a verb whose entry has `vms`.
our $KIND = 'CT';
our $NOUN = 'container';

# qm passes at most this many bytes to a command in a VM.
our $AGENT_INPUT = 1_048_576;

sub guest_label {
    my ($vmid) = @_;
    return "$KIND $vmid";
}

# Reads a container's config on this node: {now => {key => value}, idmap, entries, description, sections => {snapshot =>
# {key => value}}}.
sub guest_config {
    my ($vmid) = @_;
    my $config = local_config($vmid);
    fault('not-found', "CT $vmid was not read", 'it is not on this node', 'ask the node it is on') if !$config;
    return $config;
}

sub local_config {
    my ($vmid) = @_;
    my $path = "$GUESTS/$vmid.conf";
    my $file;
    if (!sysopen $file, $path, O_RDONLY) {
        return if $!{ENOENT};
        fault('unavailable', "CT $vmid was not read", "$path cannot be read: $!", 'is pve-cluster running on this node?');
    }
    my $text = read_all($file, 1_048_576, $path);
    close $file or fault('unavailable', "CT $vmid was not read", "$path cannot be read: $!", 'try again');
    my %config = (now => {}, idmap => [], entries => [], sections => {}, description => '');
    my $section;
    for my $line (split /\n/x, $text) {
        if ($line =~ /\A\[([^\]]+)\]\s*\z/x) { $section = $1; $config{sections}{$section} = {} unless $section =~ /\Apve:/x; next }
        if (defined $section) {
            $config{sections}{$section}{$1} = $2 if $config{sections}{$section} && $line =~ /\A([a-z0-9]+):\s*(.*?)\s*\z/x;
            next;
        }
        if ($line =~ /\A\#(.*)\z/x) { $config{description} .= uri_decoded($1) . "\n"; next }
        if ($line =~ /\Alxc\.idmap\s*[:=]\s*(.*?)\s*\z/x) { push @{ $config{idmap} }, $1; next }
        if ($line =~ /\Alxc\.mount\.entry\s*[:=]\s*(.*?)\s*\z/x) { push @{ $config{entries} }, $1; next }
        $config{now}{$1} = $2 if $line =~ /\A([a-z][a-z0-9_.-]*)\s*:\s*(.*?)\s*\z/x;
    }
    return \%config;
}

# Finds the config of a container on another node, or of a VM.
sub config_elsewhere {
    my ($vmid) = @_;
    for my $folder (glob "$NODES/*/lxc $NODES/*/qemu-server") {
        local $GUESTS = $folder;
        my $config = local_config($vmid);
        return $config if $config;
    }
    return;
}

sub uri_decoded {
    my ($text) = @_;
    $text =~ s/%([0-9A-Fa-f]{2})/chr hex $1/gex;
    return $text;
}

# Returns RUNNING, STOPPED, FROZEN… A container that was never started is unknown to LXC, and counts as stopped.
sub guest_state {
    my ($vmid) = @_;
    my $info = command('lxc-info', ['-n', $vmid, '-s', '-H'], { wait => 10, limit => 65_536 });
    return $1 if defined $info->{code} && $info->{code} == 0 && $info->{out} =~ /\A\s*([A-Z]{3,12})\s*\z/x;
    return 'STOPPED' if $info->{err} =~ /doesn't\sexist/x;
    return fault('unavailable', "CT $vmid was not changed", 'its state cannot be read: ' . failure_reason($info), 'check it: pct status ' . $vmid);
}

sub must_run {
    my ($vmid, $mac) = @_;
    return reachable_vm($vmid, $mac, "VM $vmid was not changed") if $KIND eq 'VM';
    my $config = guest_config($vmid);
    must_have_mac($vmid, $config, $mac) if defined $mac;
    my $state = guest_state($vmid);
    fault('conflict', "CT $vmid was not changed", 'it is ' . lc $state, $state eq 'FROZEN' ? 'wait until it is running again' : 'start it first')
      if $state ne 'RUNNING';
    return $config;
}

# A guest's number can be reused for another guest, so the MAC address of net0 is compared too.
sub must_have_mac {
    my ($vmid, $config, $mac) = @_;
    my ($its) = ($config->{now}{net0} // '') =~ /(?:\A|,)hwaddr=([0-9A-Fa-f:]{17})(?:,|\z)/x;
    return if defined $its && uc $its eq $mac;
    return fault('changed', "CT $vmid was not changed", 'its network card net0 is ' . (defined $its ? uc $its : 'gone') . ", not $mac: it is another container", 'check the guest number and ask again');
}

# Runs argv inside a guest. The guest controls the output and the exit code, so neither can be trusted. `timeout`
# runs inside as well, so the command ends even when this program is gone. `pct exec` runs the same lxc-attach, but first
# loads all of Proxmox, which takes half a second each time.
sub inside {
    my ($vmid, $argv, $opt) = @_;
    $opt ||= {};
    return inside_vm($vmid, $argv, $opt) if $KIND eq 'VM';
    my $wait = $opt->{wait} || $COMMAND_WAIT;
    my $result = command('lxc-attach', ['-n', $vmid, '--clear-env', '--', 'timeout', '-k', '5', $wait, @{$argv}], { %{$opt}, wait => $wait + 10 });
    $result->{late} = 1 if defined $result->{code} && $result->{code} == 124;
    # The container could print this error itself, but it cannot fake its state.
    if (!ok($result) && $result->{err} =~ /Failed\sto\sget\s(?:init\spid|attach\scontext)/x && guest_state($vmid) ne 'RUNNING') {
        fault('conflict', "CT $vmid was not changed", 'it stopped meanwhile', 'start it and try again');
    }
    return $result;
}

sub ok {
    my ($result) = @_;
    return defined $result->{code} && $result->{code} == 0 && !$result->{late} && !$result->{cut};
}

# Runs a command inside a guest, and ends the call if it fails. $what says what did not happen then.
sub must_inside {
    my ($vmid, $argv, $opt, $what) = @_;
    my $result = $opt->{changes} && $DRY_RUN ? record_dry_run(guest_label($vmid) . ':', $argv, $opt) : inside($vmid, $argv, $opt);
    return $result if ok($result);
    missing_inside($vmid, $argv, $what) if defined $result->{code} && $result->{code} == 127;
    return fault($result->{late} && $opt->{changes} ? 'in-doubt' : 'refused', $what, "$argv->[0] in $KIND $vmid said: " . failure_reason($result), "check it inside the $NOUN");
}

sub missing_inside {
    my ($vmid, $argv, $what) = @_;
    return fault('unavailable', $what, "$KIND $vmid has no $argv->[0], or it could not start a program it needs", "install $argv->[0] in the $NOUN");
}

# The lock allows one change at a time per guest on this node, also between two callers.
sub with_lock {
    my ($name, $work) = @_;
    own_folder($LOCKS);
    sysopen my $lock, "$LOCKS/$name", O_RDWR | O_CREAT | O_NOFOLLOW, oct 600
      or fault('unavailable', 'nothing was done', "no lock for $name: $!", "look at $LOCKS");
    my $end = Time::HiRes::time() + 20;
    until (flock $lock, LOCK_EX | LOCK_NB) {
        fault('conflict', 'nothing was done', "another call is changing $name", 'try again in a moment') if Time::HiRes::time() > $end;
        Time::HiRes::sleep(0.05);
    }
    my @result = $work->();
    close $lock or fault('unavailable', 'nothing was done', "the lock of $name: $!", 'try again');
    return $result[0];
}
