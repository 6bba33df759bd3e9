package Bascule::Guests::Agent;

# The guest agent of a VM. It is asked on its socket. Only where nobody listens there does qm try, and name the cause.
# A socket that is silent may be busy with a freeze, and the late answer to qm would then make Proxmox's thaw fail.

use strict;
use warnings;
use utf8;

use JSON::PP ();
use List::Util ();
use MIME::Base64 ();
use Scalar::Util ();
use Time::HiRes ();

use Bascule::Answers qw(fault one_line);
use Bascule::Commands qw(command failure_reason ok output_of);
use Bascule::Exporter qw(import);
use Bascule::Fields qw(bytes_of);
use Bascule::Guests::AgentSocket qw(ask_on_socket open_agent_socket);
use Bascule::Guests::Config qw(local_vm_config);

our @EXPORT_OK = qw($AGENT_INPUT $WATCH_OUTPUT agent_answer agent_result ask_agent is_vm_frozen reachable_vm through_agent);

# qm passes at most this many bytes to a command in a VM.
our $AGENT_INPUT = 1_048_576;

# This many bytes of what a command prints are read.
our $WATCH_OUTPUT = 131_072;

# Returns the config of a VM. Ends the call unless its agent would start a command now.
sub reachable_vm {
    my ($vmid, $mac, $what) = @_;
    my $config = local_vm_config($vmid);
    fault('not-found', $what, "guest $vmid is not on this node", 'ask the node it is on') if !$config;
    my ($its) = ($config->{now}{net0} // '') =~ /=((?:[0-9A-Fa-f]{2}:){5}[0-9A-Fa-f]{2})(?:,|\z)/x;
    fault('changed', $what, 'its network card net0 is ' . uc($its // 'gone') . ", not $mac: it is another VM", 'check the guest number and ask again')
      if defined $mac && uc($its // '') ne $mac;
    # A locked VM may be frozen for its backup, and its agent is needed to thaw it.
    fault('conflict', $what, "VM $vmid is locked (" . one_line($config->{now}{lock}) . ')', 'wait until the lock is gone') if defined $config->{now}{lock};
    must_have_agent($vmid, $config, $what);
    return $config;
}

# The agent is asked what it allows, so that a plan is refused before anybody approves it. Distributions such as RHEL
# block both commands, and so does every agent while its file systems are frozen.
sub must_have_agent {
    my ($vmid, $config, $what) = @_;
    my $said = ask_agent($vmid, 'info', $WATCH_OUTPUT);
    if (!ok($said)) {
        my $why = qm_failure_reason($said);
        # Of an agent that is switched off, qm says only that it is not running.
        my $is_enabled = ($config->{now}{agent} // '') =~ /(?:\A|,)(?:enabled=)?(?:1|on|yes|true)(?:,|\z)/ix;
        my $next = 'in the VM, install qemu-guest-agent or start it: systemctl start qemu-guest-agent';
        $next = 'start the VM' if $why =~ /\AVM[ ][0-9]+[ ]is[ ]not[ ]running/x;
        $next = "enable the agent (qm set $vmid --agent 1), install qemu-guest-agent in the VM, then shut it down and start it" if !$is_enabled;
        fault('conflict', $what, "the guest agent of VM $vmid does not answer: $why", $next);
    }
    my $commands = agent_answer($said)->{supported_commands};
    my %blocked = map { ($_->{name} // '') => 1 } grep { ref eq 'HASH' && !$_->{enabled} } ref $commands eq 'ARRAY' ? @{$commands} : ();
    my $names = join ' and ', grep { $blocked{$_} } qw(guest-exec guest-exec-status);
    fault('conflict', $what, "the file systems of VM $vmid are frozen", "ask again in a minute; if no backup, snapshot or replication of it runs, thaw them on this node: qm guest cmd $vmid fsfreeze-thaw")
      if $names ne '' && is_vm_frozen($vmid);
    fault('conflict', $what, "the guest agent of VM $vmid does not allow $names", 'allow that in the settings of qemu-guest-agent in the VM and restart it; during a snapshot of the VM, only ask again')
      if $names ne '';
    return;
}

# The result is for agent_answer.
sub ask_agent {
    my ($vmid, $name, $limit) = @_;
    my $socket = open_agent_socket($vmid) or return command('qm', ['guest', 'cmd', $vmid, $name], { limit => $limit });
    return ask_on_socket($socket, $name, {}, $limit);
}

# Returns undef if the agent does not answer. It never starts qm, so a locked VM may be asked too.
sub is_vm_frozen {
    my ($vmid) = @_;
    my $socket = open_agent_socket($vmid) or return;
    my $said   = ask_on_socket($socket, 'fsfreeze-status', {}, 65_536);
    return if !ok($said) && !$said->{error};
    return ($said->{answer} // '') eq 'frozen';
}

# For a question of system.facts. Returns the agent's result, {error} if it refuses, and undef if it tells neither.
sub agent_result {
    my ($vmid, $name, $opt) = @_;
    if (my $socket = open_agent_socket($vmid)) {
        my $said = ask_on_socket($socket, $name, {}, $opt->{limit});
        return $said->{error} ? { error => $said->{error} } : $said->{answer};
    }
    my $printed = output_of('qm', ['guest', 'cmd', $vmid, $name], $opt);
    return scalar eval { JSON::PP->new->utf8->max_depth(8)->decode($printed) };
}

# qm may warn before it names the cause, and its exit code is only the last errno.
sub qm_failure_reason {
    my ($said) = @_;
    my ($cause) = reverse split /\n/x, $said->{err};
    return defined $said->{code} && defined $cause ? one_line($cause) : $said->{lost} // failure_reason($said);
}

sub agent_answer {
    my ($said) = @_;
    my $answer = ok($said) ? $said->{answer} // eval { JSON::PP->new->utf8->max_depth(3)->decode($said->{out}) } : undef;
    return ref $answer eq 'HASH' ? $answer : {};
}

# A command is sent once, on the socket or through qm: one whose answer is lost may be running.
sub start_in_vm {
    my ($socket, $vmid, $argv, $input) = @_;
    return command('qm', ['guest', 'exec', $vmid, '--synchronous', '0', '--pass-stdin', '1', '--', @{$argv}], { stdin => $input, limit => $WATCH_OUTPUT })
      if !$socket;
    my ($path, @words) = map { "$_" } @{$argv};
    my %input = length $input ? ('input-data' => MIME::Base64::encode_base64($input, '')) : ();
    return ask_on_socket($socket, 'exec', { path => $path, arg => \@words, 'capture-output' => \1, %input }, $WATCH_OUTPUT);
}

# On the socket, the output is still in base64, and so a third longer.
sub status_in_vm {
    my ($socket, $vmid, $pid, $limit) = @_;
    return ask_on_socket($socket, 'exec-status', { pid => $pid + 0 }, $limit * 4 / 3) if $socket;
    return command('qm', ['guest', 'exec-status', $vmid, $pid], { limit => $limit });
}

sub result_of_status {
    my ($status, $is_base64) = @_;
    my @outputs = map { bytes_of(ref $_ ? '' : $_ // '') } @{$status}{qw(out-data err-data)};
    my ($out, $err) = $is_base64 ? map { MIME::Base64::decode_base64($_) } @outputs : @outputs;
    return { code => ($status->{exitcode} // '') =~ /\A([0-9]{1,3})\z/x ? $1 : undef, out => $out, err => $err };
}

# Perl refuses a tainted word only on the way to a program, and it is qm that refuses too much input.
sub may_bypass_qm {
    my ($argv, $input) = @_;
    return length($input // '') <= $AGENT_INPUT && !grep { !defined || Scalar::Util::tainted($_) } @{$argv};
}

# Returns what command does, or in `lost` why there is no result. The agent has no time limit and forgets a result once it
# has told it. It is asked again after a silence, since a backup may freeze it for a while.
sub through_agent {
    my ($vmid, $argv, $opt) = @_;
    my $end    = time + $opt->{wait};
    my $began  = Time::HiRes::time();
    my $socket = may_bypass_qm($argv, $opt->{stdin}) && open_agent_socket($vmid);
    my $said   = start_in_vm($socket, $vmid, $argv, $opt->{stdin});
    my ($pid) = (agent_answer($said)->{pid} // '') =~ /\A([0-9]{1,10})\z/x;
    if (!defined $pid) {
        # Nothing is sent to an agent that has not just answered a ping.
        my $why = qm_failure_reason($said);
        my $is_refused = $why =~ /\AAgent[ ]error:[ ](?!can't[ ]execute)|\A(?:QEMU[ ]guest[ ]agent|VM[ ][0-9]+)[ ]is[ ]not[ ]running\z/x;
        return $is_refused ? { %{$said}, out => "bascule unstarted $why" } : $said;
    }
    while (time <= $end) {
        $socket ||= open_agent_socket($vmid);
        $said = status_in_vm($socket, $vmid, $pid, $opt->{limit});
        my $status = agent_answer($said);
        return result_of_status($status, defined $socket) if $status->{exited};
        return $said if $said->{cut};
        my $why = qm_failure_reason($said);
        return { lost => "its guest agent no longer knows the script, as after a restart ($why)", out => '' } if $why =~ /\AAgent[ ]error:.*\bpid\b/ix;
        return { lost => "it was stopped or has left this node ($why)", out => '' } if $why =~ /\AVM[ ][0-9]+[ ]is[ ]not[ ]running|\AConfiguration[ ]file[ ].*[ ]does[ ]not[ ]exist/x;
        # Most commands end at once. During any other, the socket is left to others, and the pauses grow.
        my $age      = Time::HiRes::time() - $began;
        my $shortest = $said->{answer} ? 0.01 : 1;
        undef $socket if $age > 0.5 || !ok($said);
        Time::HiRes::sleep(List::Util::min(10, List::Util::max($shortest, $age / 4)));
    }
    return { lost => 'its guest agent told none in time, and it may still run', out => '' };
}

1;
