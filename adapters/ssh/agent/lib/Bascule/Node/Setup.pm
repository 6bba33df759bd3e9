package Bascule::Node::Setup;

# setup.facts: how this node is set up for Bascule, for bascule doctor.

use strict;
use warnings;
use utf8;

use Digest::SHA ();
use Fcntl qw(O_NOFOLLOW O_NONBLOCK O_RDONLY S_ISLNK S_ISREG S_IWGRP S_IWOTH);

use Bascule::Access::KeyLines qw(fingerprint key_line);
use Bascule::Access::SshdSettings qw(sshd_settings);
use Bascule::Answers qw(false flag true visible);
use Bascule::Commands qw(command failure_reason);
use Bascule::Exporter qw(import);
use Bascule::Fields qw(a_user);
use Bascule::Node::Files qw(trusted_text);
use Bascule::Registry qw(%VERB);
use Bascule::Settings qw($BOT_KEYS $CONFIG $OWNER $SELF $SSHD_CONFIG $SUDOERS);

our @EXPORT_OK = qw(sudo_facts);

my @SETUP_FILES = (['helper', \$SELF], ['config', \$CONFIG], ['sudoers', \$SUDOERS], ['sshd', \$SSHD_CONFIG]);

# Describes a file without its text. The bot's own key line is reported separately, by its parts.
sub file_fact {
    my ($name, $path) = @_;
    my %fact = (name => $name, path => $path, there => false());
    my @stat = lstat $path or return \%fact;
    $fact{there} = true();
    $fact{sound} = flag(!S_ISLNK($stat[2]) && $stat[4] == $OWNER && !($stat[2] & (S_IWGRP | S_IWOTH)));
    $fact{mode}  = sprintf '%04o', $stat[2] & oct 7777;
    return \%fact if !S_ISREG($stat[2]) || $stat[7] > 1_048_576;
    sysopen my $file, $path, O_RDONLY | O_NOFOLLOW | O_NONBLOCK or return \%fact;
    $fact{sha256} = Digest::SHA->new(256)->addfile($file, 'b')->hexdigest;
    close $file or return \%fact;
    return \%fact;
}

# Returns the options and the fingerprint of each line in the account's key file.
sub bot_keys {
    my ($path) = @_;
    my $text = eval { trusted_text($path, 65_536) };
    return if !defined $text;
    return map { { options => visible($_->{options}, 500), fingerprint => fingerprint($_->{base64}) // '' } } grep { defined } map { key_line($_) } split /\n/x, $text;
}

# Returns the settings that sshd would apply to a login of that account.
sub sshd_facts {
    my ($user) = @_;
    my $said = command('sshd', ['-T', '-C', "user=$user,host=localhost,addr=127.0.0.1"], { wait => 15, limit => 262_144 });
    my $settings = sshd_settings($said->{out});
    my @told = grep { $settings->{$_} } qw(permitrootlogin authorizedkeysfile forcecommand permittty allowtcpforwarding x11forwarding);
    my %fact = map { $_ => visible("@{ $settings->{$_} }", 300) } @told;
    return %fact ? \%fact : { unreadable => failure_reason($said) };
}

# Returns the lines of `sudo -l -U` that say what the account may run, or undef if sudo did not tell.
sub sudo_facts {
    my ($user) = @_;
    my $said = command('sudo', ['-n', '-l', '-U', $user], { wait => 15, limit => 262_144 });
    my @lines = map { visible($_, 300) } $said->{out} =~ /^[ ]{4}(\([^\n]*)$/mgx;
    my $has_none = "$said->{out}\n$said->{err}" =~ /\b[Uu]ser[ ]\Q$user\E[ ](?:is[ ]not[ ]allowed[ ]to|may[ ]not)[ ]run[ ]sudo/x;
    return @lines || $has_none ? \@lines : undef;
}

sub setup_facts {
    my ($args) = @_;
    my ($account, $jump) = @{$args}{qw(account jump)};
    return {
        files => [map { file_fact($_->[0], ${ $_->[1] }) } @SETUP_FILES, ['keys', \"$BOT_KEYS/$account"]],
        keys  => [bot_keys("$BOT_KEYS/$account")],
        sudo  => sudo_facts($account) // [],
        sshd  => sshd_facts($account),
        jump  => defined $jump ? sshd_facts($jump) : undef,
    };
}

$VERB{'setup.facts'} = { args => { account => [\&a_user, 1], jump => [\&a_user] }, run => \&setup_facts };

1;
