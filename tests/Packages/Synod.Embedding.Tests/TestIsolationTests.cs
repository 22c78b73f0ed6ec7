using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Synod.Client;

namespace Synod.Embedding.Tests;

/// <summary>With <c>UseSynodTestCluster</c>, applications with the same settings share nothing.</summary>
public sealed class TestIsolationTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("synod-isolation-").FullName;

    private string Copy => Path.Combine(_directory, "config.cache");

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Theory]
    [InlineData("--environment=Development")]
    [InlineData("--Synod:Members:n1=http://127.0.0.1:PORT --Synod:Join=true --Synod:ClientUrl=http://127.0.0.1:PORT")]
    [InlineData("--Synod:Discover=127.0.0.1:PORT --Synod:Secret=not-a-real-secret")]
    public async Task Two_applications_run_side_by_side_and_touch_no_file(string settings)
    {
        const string cached = """{"Limit":"7"}""";
        await File.WriteAllTextAsync(Copy, cached);
        var arguments = settings.Replace("PORT", $"{TestPorts.Take()}", StringComparison.Ordinal).Split(' ');
        using var first = await StartAsync(arguments);
        using var second = await StartAsync(arguments);

        (await first.Services.GetRequiredService<IKeys>().PutAsync("config/Limit", "8")).EnsureDone();
        Assert.Null(await second.Services.GetRequiredService<IKeys>().GetAsync("config/Limit"));
        Assert.Null(second.Services.GetRequiredService<IConfiguration>()["Limit"]);

        await Task.WhenAll(first.StopAsync(), second.StopAsync());
        Assert.Equal([Copy], Directory.GetFileSystemEntries(_directory));
        Assert.Equal(cached, await File.ReadAllTextAsync(Copy));
    }

    private async Task<IHost> StartAsync(string[] arguments)
    {
        var builder = Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings
        {
            Args = [.. arguments, $"--Synod:DataDirectory={_directory}", "--Synod:RequestTimeout=00:01:00"],
        });
        builder.Configuration.AddSynod(copyPath: Copy);
        builder.Services.UseSynodTestCluster().AddSynodMember();
        var host = builder.Build();
        await host.StartAsync();
        return host;
    }
}
