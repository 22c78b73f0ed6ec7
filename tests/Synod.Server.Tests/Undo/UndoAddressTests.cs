using System.CommandLine;
using Synod.Server.CommandLine;
using Synod.Server.Tests.Setup;
using Synod.Server.Undo;

namespace Synod.Server.Tests.Undo;

[Trait("Category", "Slow")]
public sealed class UndoAddressTests : CommandTest
{
    [Fact]
    public async Task The_folder_of_the_operator_has_the_addresses_of_all_stores()
    {
        await SucceedAsync("setup new ~/prod n1=127.0.0.1 --serve redis,s3,zookeeper");
        var options = new PartOptions();
        var command = new Command("undo");
        Array.ForEach([.. options.Names, .. options.Addresses], command.Add);
        var credentials = new CredentialOptions(command);
        var parsed = command.Parse(["--prefix=a", "--bucket=b", "--zookeeper=/c", "--profile", PathOf("prod")]);

        List<string> addresses = [];
        foreach (var part in options.Read(parsed, options.ClientPortOf(parsed, credentials, Deadline), false))
        {
            addresses.AddRange(part.Target.Addresses);
            await part.DisposeAsync();
        }

        Assert.Equal(
            "https://127.0.0.1:2379 rediss://127.0.0.1:6379 https://127.0.0.1:9000 zookeepers://127.0.0.1:2181",
            string.Join(' ', addresses));
    }
}
