using System.Text;
using Synod.Api.Redis.Members;
using Synod.Hosting.Limits;

namespace Synod.Api.Redis.Tests.Members;

public sealed class MasterNamesTests
{
    [Fact]
    public void A_user_with_many_names_replaces_only_its_own_on_every_member()
    {
        var network = new RelayNetwork();
        var names = Enumerable.Range(0, 3).Select(node =>
        {
            var members = new MemberMessages(network[node], new ByteBudget(1 << 20));
            network[node].Attach(members, "");
            return new MasterNames(members);
        }).ToList();
        network.Run(RelayNetwork.ElectionTimeout);
        names[0].Add("guest", "shop"u8);
        names[0].Add("application", "shop"u8);
        for (var i = 0; i < 100; i++)
        {
            names[0].Add("guest", Encoding.ASCII.GetBytes($"name{i}"));
        }
        network.Run(RelayNetwork.ElectionTimeout);
        string[] expected = ["shop", .. Enumerable.Range(37, 63).Select(static i => $"name{i}")];
        Assert.All(names, each => Assert.Equal(expected, each.Asked));
    }
}
