using System.Diagnostics;
using System.Globalization;
using System.Net.Http.Json;
using System.Text.Json;

namespace Synod.Samples.Tests;

/// <summary>The web shop with three instances, used as a browser would, while instances are killed.</summary>
public sealed class WebSampleTests
{
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(3);

    [Fact]
    [Trait("Category", "Long")]
    public async Task The_shop_survives_the_death_of_any_instance()
    {
        var port = NodeSampleTests.FreePorts();
        using var shop = Process.Start(new ProcessStartInfo(Path.Combine(AppContext.BaseDirectory, "Synod.Samples.Web"))
        {
            ArgumentList = { port.ToString(CultureInfo.InvariantCulture) },
            RedirectStandardInput = true,
        })!;
        using var http = new HttpClient { Timeout = Patience };
        var sold = 0;
        try
        {
            for (var instance = 1; instance <= 3; instance++)
            {
                var url = new Uri($"http://127.0.0.1:{port + instance}/");
                var other = new Uri($"http://127.0.0.1:{port + 1 + (instance % 3)}/");
                // A node starts before its web server, so a healthy instance does not show that another one listens.
                await UntilAsync(async () => (await http.GetStringAsync(new Uri(url, "health"))) == "Healthy");
                await UntilAsync(async () => (await http.GetStringAsync(new Uri(other, "health"))) == "Healthy");
                var victim = await http.GetFromJsonAsync<JsonElement>(url);
                using (var process = Process.GetProcessById(victim.GetProperty("processId").GetInt32()))
                {
                    process.Kill();
                    await process.WaitForExitAsync();
                }
                using (var greeting = new StringContent($"greeting {instance}"))
                {
                    (await http.PutAsync(new Uri(other, "greeting"), greeting)).EnsureSuccessStatusCode();
                }
                for (var i = 0; i < 5; i++)
                {
                    var answer = await http.PostAsync(new Uri(other, "buy"), null);
                    answer.EnsureSuccessStatusCode();
                    Assert.Equal(++sold, await answer.Content.ReadFromJsonAsync<int>());
                }
                // Some instance does the elected work, and the killed one returns and has the configuration.
                var count = await ReportAsync(http, other);
                await UntilAsync(async () => await ReportAsync(http, other) > count);
                await UntilAsync(async () => (await http.GetFromJsonAsync<JsonElement>(url)).GetProperty("greeting")
                    .GetString() == $"greeting {instance}");
            }
        }
        finally
        {
            shop.StandardInput.Close();
            await shop.WaitForExitAsync();
        }
        Assert.Equal(0, shop.ExitCode);
    }

    /// <summary>The example of the readme and of docs/start/a-first-application.md.</summary>
    [Fact]
    [Trait("Category", "Slow")]
    public async Task Three_instances_of_the_example_share_keys_locks_and_a_job()
    {
        var port = NodeSampleTests.FreePorts();
        var directory = Directory.CreateTempSubdirectory("synod-embedded-");
        var instances = Enumerable.Range(1, 3).Select(instance => Process.Start(new ProcessStartInfo(
            Path.Combine(AppContext.BaseDirectory, "Synod.Samples.Embedded"),
            [
                $"--urls=http://127.0.0.1:{port + instance}", $"--Synod:Name=n{instance}", "--Synod:Init=true",
                $"--Synod:DataDirectory={Path.Combine(directory.FullName, $"n{instance}")}",
                .. Enumerable.Range(1, 3).Select(
                    member => $"--Synod:Members:n{member}=http://127.0.0.1:{port + 10 + member}"),
            ])
        { RedirectStandardOutput = true })!).ToList();
        var elections = instances.Select(ElectionOf).ToList();
        using var http = new HttpClient { Timeout = Patience };
        try
        {
            await UntilAsync(async () => (await http.PostAsync(
                new Uri($"http://127.0.0.1:{port + 1}/orders/42/ship"), null)).IsSuccessStatusCode);
            foreach (var reader in new[] { 2, 3 })
            {
                await UntilAsync(async () =>
                    await http.GetStringAsync(new Uri($"http://127.0.0.1:{port + reader}/orders/42")) == "shipped\n");
            }

            var first = await Task.WhenAny(elections).WaitAsync(Patience);
            instances[elections.IndexOf(first)].Kill();
            var second = await Task.WhenAny(elections.Except([first])).WaitAsync(Patience);
            Assert.NotEqual(await first, await second);
        }
        finally
        {
            foreach (var instance in instances)
            {
                instance.Kill();
                await instance.WaitForExitAsync();
                instance.Dispose();
            }
            directory.Delete(recursive: true);
        }
    }

    /// <summary>The first line of the elected job on this instance, which has its fencing token.</summary>
    private static Task<string> ElectionOf(Process instance)
    {
        var elected = new TaskCompletionSource<string>(TaskCreationOptions.RunContinuationsAsynchronously);
        instance.OutputDataReceived += (_, line) =>
        {
            if (line.Data?.Contains("Cleaning up", StringComparison.Ordinal) == true)
            {
                elected.TrySetResult(line.Data);
            }
        };
        instance.BeginOutputReadLine();
        return elected.Task;
    }

    private static async Task<int> ReportAsync(HttpClient http, Uri url) => int.Parse(
        (await http.GetFromJsonAsync<JsonElement>(url)).GetProperty("report").GetString() ?? "0",
        CultureInfo.InvariantCulture);

    private static async Task UntilAsync(Func<Task<bool>> condition)
    {
        using var deadline = new CancellationTokenSource(Patience);
        while (true)
        {
            try
            {
                if (await condition())
                {
                    return;
                }
            }
            catch (HttpRequestException)
            {
                // The instance does not listen yet, or has no quorum.
            }
            await Task.Delay(50, deadline.Token);
        }
    }
}
