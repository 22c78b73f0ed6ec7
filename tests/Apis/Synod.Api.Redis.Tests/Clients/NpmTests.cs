using System.Globalization;
using System.Runtime.CompilerServices;
using Synod.Api.Redis.Tests.Servers;

namespace Synod.Api.Redis.Tests.Clients;

/// <summary>The npm package <c>ioredis</c>.</summary>
[Trait("Category", "System")]
public sealed class NpmTests(RedisUnderTest server) : IClassFixture<RedisUnderTest>
{
    [Claim("17")]
    [Fact]
    public async Task The_npm_client_ioredis_works()
    {
        var client = Path.Combine(TestsDirectory(), "clients", "npm");
        Assert.True(
            Directory.Exists(Path.Combine(client, "node_modules", "ioredis")),
            $"The npm clients are not installed: npm ci --prefix {client} --ignore-scripts");
        Assert.Equal("done\n", await ClientProgram.RunAsync(
            "node", null, Path.Combine(client, "redis.js"), server.Port.ToString(CultureInfo.InvariantCulture)));
    }

    private static string TestsDirectory([CallerFilePath] string thisFile = "") =>
        Path.GetFullPath(Path.Combine(Path.GetDirectoryName(thisFile)!, "..", "..", ".."));
}
