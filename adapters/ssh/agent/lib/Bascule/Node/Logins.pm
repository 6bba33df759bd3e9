package Bascule::Node::Logins;

# node.logins: who can log in to this node as root or with a password, for the house rules.

use strict;
use warnings;
use utf8;

use Bascule::Access::SshdSettings qw(sshd_settings);
use Bascule::Answers qw(fault one_line);
use Bascule::Commands qw(command failure_reason);
use Bascule::Guests::Recover qw(membership);
use Bascule::Node::Files qw(trusted_text);
use Bascule::Node::Setup qw(sudo_facts);
use Bascule::Registry qw(%VERB);
use Bascule::Settings qw($SELF $SHADOW);

# This address is reserved for documentation, and stands for any outside machine. Nothing is sent to it.
my $OUTSIDE = '203.0.113.9';

# Returns the settings that sshd would apply to a login of that user from that address, each as a list of words.
sub login_rules {
    my ($user, $address) = @_;
    my $said = command('sshd', ['-T', '-C', "user=$user,host=$address,addr=$address"], { wait => 15, limit => 262_144 });
    my $rule = sshd_settings($said->{out});
    fault('unavailable', 'the logins are unknown', 'sshd -T said: ' . failure_reason($said), 'correct its configuration: sshd -t') if !$rule->{permitrootlogin};
    return $rule;
}

sub is_on {
    my ($rule, $name) = @_;
    return ($rule->{$name}[0] // 'no') eq 'yes';
}

# Tells whether sshd allows a login without a key.
sub takes_password {
    my ($rule) = @_;
    return 0 if !is_on($rule, 'passwordauthentication') && !is_on($rule, 'kbdinteractiveauthentication');
    my @ways = @{ $rule->{authenticationmethods} || ['any'] };
    return scalar grep { $_ eq 'any' || !/publickey|hostbased|gssapi/x } @ways;
}

# Only exclusion by name is recognised. Groups and patterns are not resolved, so the login then counts as allowed.
sub is_shut_out {
    my ($rule, $user) = @_;
    return 1 if grep { $_ eq $user } @{ $rule->{denyusers} || [] };
    my @allowed = @{ $rule->{allowusers} || [] };
    return @allowed && !grep { my ($name) = split /\@/x; $name eq $user || $name =~ /[*?!]/x } @allowed;
}

# Returns 'no', 'command' (only the forced command of its key), 'key' or 'password'.
sub root_login {
    my ($address, $has_password) = @_;
    my $rule = login_rules('root', $address);
    my $permits = $rule->{permitrootlogin}[0];
    return 'no' if $permits eq 'no' || is_shut_out($rule, 'root');
    return 'command' if $permits eq 'forced-commands-only';
    return $permits eq 'yes' && $has_password && takes_password($rule) ? 'password' : 'key';
}

# Returns the names of the accounts that have a password. Nothing else of the file is kept.
sub with_password {
    my $text = trusted_text($SHADOW, 1_048_576) // '';
    return map { /\A([A-Za-z_][A-Za-z0-9_.-]{0,63}):[^:!*]/x ? ($1 => 1) : () } split /\n/x, $text;
}

# Of these accounts, names those that sshd lets in with a password and that sudo lets run more than this program.
sub sudo_by_password {
    my (@users) = @_;
    my (@allowed, @unchecked);
    for my $user (@users) {
        my $lines = sudo_facts($user);
        next if $lines && !grep { !/\A[(][^)]*[)][ ](?:[A-Z_]+:[ ])*\Q$SELF\E(?:[ ]"")?\z/x } @{$lines};
        my $rule = login_rules($user, $OUTSIDE);
        push @{ $lines ? \@allowed : \@unchecked }, $user if takes_password($rule) && !is_shut_out($rule, $user);
    }
    return (sudo => \@allowed, @unchecked ? (sudoUnchecked => \@unchecked) : ());
}

sub node_logins {
    my %password = with_password();
    # The logins from outside are told also while the cluster file system is down.
    my $members = eval { membership() };
    my @others = $members ? grep { $_ ne $members->{here} } sort keys %{ $members->{node} } : ();
    my @nodes;
    for my $name (@others) {
        my ($address) = ($members->{node}{$name}{ip} // '') =~ /\A([0-9A-Fa-f.:]{2,45})\z/x or next;
        push @nodes, { node => one_line($name), address => $address, login => root_login($address, $password{root}) };
    }
    return {
        outside => root_login($OUTSIDE, $password{root}),
        nodes   => \@nodes,
        sudo_by_password(grep { $_ ne 'root' } sort keys %password),
    };
}

$VERB{'node.logins'} = { args => {}, run => \&node_logins };

1;
