using System.Text.Json;
using Synod.Hosting.Certificates;
using Synod.Hosting.Security;
using Synod.Server.Trust;

namespace Synod.Server.Tests.Trust;

public sealed class TrustRuleTests
{
    private static readonly MemberTrust Sound = new("n1", true, new(1, 1, [], [new([7], [7], [1])], [], ""));
    private static readonly MemberTrust Silent = new("n3", true, null);

    [Fact]
    public void The_answer_has_every_field_that_the_commands_of_the_last_release_require() => Assert.Equal(
        """[{"name":"n3","isVoter":true,"report":null,"isOlder":false}]""",
        JsonSerializer.Serialize([Silent], TrustJson.Default.MemberTrustArray));

    [Fact]
    public void A_silent_member_stops_only_a_replacement()
    {
        Assert.Null(RevocationRules.Refusal([Sound, Silent], [9], []));
        Assert.Matches("n3 does not answer", ReplacementRules.Obstacle([Sound, Silent], 7));
    }

    [Fact]
    public void The_directory_of_another_cluster_is_refused() =>
        Assert.Matches("n1 does not use", ReplacementRules.Obstacle([Sound], 8));

    [Fact]
    public void What_a_peer_says_is_obeyed_but_not_kept()
    {
        var known = new KnownRevocations();
        known.Hear([5]);
        Assert.True(known.Contains(5));
        Assert.Empty(known.Own);
        known.ForgetHeard(known.Heard);
        Assert.False(known.Contains(5));
    }
}
