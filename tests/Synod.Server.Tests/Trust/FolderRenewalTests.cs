using Synod.Server.Tests.Setup;

namespace Synod.Server.Tests.Trust;

[Trait("Category", "Slow")]
public sealed class FolderRenewalTests : CommandTest
{
    [Fact]
    public async Task A_renewal_and_a_revocation_reach_the_folder_of_the_member()
    {
        await SucceedAsync("setup new ~/prod n1=127.0.0.2");
        var key = await File.ReadAllTextAsync(PathOf("prod/members/n1/certs/n1.key"));

        Assert.Matches("synod setup deploy", await SucceedAsync("certs member n1=127.0.0.2 --profile ~/prod"));
        Assert.NotEqual(key, await File.ReadAllTextAsync(PathOf("prod/members/n1/certs/n1.key")));

        await SucceedAsync("certs revoke n1 --earlier --offline --profile ~/prod");
        Assert.Equal(
            await File.ReadAllTextAsync(PathOf("prod/certs/ca.crl")),
            await File.ReadAllTextAsync(PathOf("prod/members/n1/certs/ca.crl")));
    }
}
