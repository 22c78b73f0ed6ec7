using Synod.Engine;
using Synod.Hosting;
using Synod.Paxos;
using Synod.Server.Running;

namespace Synod.Server.Tests;

[Trait("System", "Linux")] // The keys come from libzmq.
[Trait("Category", "System")]
public sealed class PeerKeyDirectoryTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("synod-test-").FullName;

    [Fact]
    public void A_member_reads_its_secret_and_all_public_keys()
    {
        Assert.Equal(["n1", "n2"], PeerKeyDirectory.Create(_directory, ["n1", "n2"]));
        var first = PeerKeyDirectory.Read(_directory, "n1", Members("n1", "n2"));
        var second = PeerKeyDirectory.Read(_directory, "n2", Members("n1", "n2"));
        Assert.Equal(first.Members, second.Members);
        Assert.NotEqual(first.SecretKey, second.SecretKey);
        if (!OperatingSystem.IsWindows())
        {
            Assert.Equal(
                UnixFileMode.UserRead | UnixFileMode.UserWrite,
                File.GetUnixFileMode(Path.Combine(_directory, "n1.secret")));
        }
    }

    [Fact]
    public void Existing_keys_are_kept()
    {
        PeerKeyDirectory.Create(_directory, ["n1"]);
        var before = PeerKeyDirectory.Read(_directory, "n1", Members("n1"));
        Assert.Equal(["n2"], PeerKeyDirectory.Create(_directory, ["n1", "n2"]));
        Assert.Equal(before.SecretKey, PeerKeyDirectory.Read(_directory, "n1", Members("n1")).SecretKey);
    }

    [Fact]
    public void Missing_keys_are_one_line_with_the_command_that_creates_them()
    {
        var none = Assert.Throws<NodeStartException>(() => PeerKeyDirectory.Read(_directory, "n1", Members("n1")));
        Assert.Contains("create them with synod keys", none.Message, StringComparison.Ordinal);
        PeerKeyDirectory.Create(_directory, ["n1"]);
        var one = Assert.Throws<NodeStartException>(() => PeerKeyDirectory.Read(_directory, "n1", Members("n1", "n2")));
        Assert.Contains("no public key of n2; create it with synod keys n2", one.Message, StringComparison.Ordinal);
        File.WriteAllText(Path.Combine(_directory, "n1.secret"), "x");
        var wrong = Assert.Throws<NodeStartException>(() => PeerKeyDirectory.Read(_directory, "n1", Members("n1")));
        Assert.Contains("is not a key", wrong.Message, StringComparison.Ordinal);
    }

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    private static InitialMember[] Members(params string[] names) =>
        [.. names.Select((name, index) => new InitialMember(new NodeId((uint)index + 1), name, []))];
}
