using System.Diagnostics;

namespace Synod.Embedding.Footprint;

/// <summary>Three processes of the <see cref="Application"/>.</summary>
internal sealed class Instances(string parent, bool areMembers) : IDisposable
{
    private const int Count = 3;
    private const int FirstPort = 24800;
    private static readonly TimeSpan StartTimeout = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan AskEvery = TimeSpan.FromMilliseconds(10);
    private static readonly HttpClient Http = new(new SocketsHttpHandler { UseProxy = false });

    private readonly DirectoryInfo _data =
        Directory.CreateDirectory(Path.Combine(parent, $"footprint-{Environment.ProcessId}"));

    private readonly Process?[] _processes = new Process?[Count];

    public Task StartAsync() =>
        Task.WhenAll(Enumerable.Range(0, Count).Select(instance => StartAsync(instance, founds: true)));

    /// <summary>Kills an instance, and returns the time from its next start until its route answers.</summary>
    public async Task<TimeSpan> RestartAsync(int instance)
    {
        End(instance);
        var begun = Stopwatch.GetTimestamp();
        await StartAsync(instance, founds: false);
        return Stopwatch.GetElapsedTime(begun);
    }

    public double MeanOf(Func<Process, double> figure) => _processes.Average(process =>
    {
        process!.Refresh();
        return figure(process);
    });

    public void Dispose()
    {
        for (var instance = 0; instance < Count; instance++)
        {
            End(instance);
        }
        _data.Delete(recursive: true);
    }

    private static string UrlOf(int offset) => $"http://127.0.0.1:{FirstPort + offset}";

    private async Task StartAsync(int instance, bool founds)
    {
        List<string> settings = ["instance", $"--urls={UrlOf(instance)}"];
        if (areMembers)
        {
            settings.Add($"--Synod:Name=n{instance}");
            settings.Add($"--Synod:Init={founds}");
            settings.Add($"--Synod:DataDirectory=n{instance}");
            settings.AddRange(Enumerable.Range(0, Count).Select(i => $"--Synod:Members:n{i}={UrlOf(Count + i)}"));
        }
        var start = new ProcessStartInfo(Environment.ProcessPath!, settings) { WorkingDirectory = _data.FullName };
        var process = Process.Start(start)!;
        _processes[instance] = process;
        using var deadline = new CancellationTokenSource(StartTimeout);
        while (true)
        {
            try
            {
                await Http.GetStringAsync(new Uri(UrlOf(instance)), deadline.Token);
                return;
            }
            catch (HttpRequestException) when (!process.HasExited)
            {
                await Task.Delay(AskEvery, deadline.Token); // The application does not listen yet.
            }
        }
    }

    private void End(int instance)
    {
        using var process = _processes[instance];
        _processes[instance] = null;
        process?.Kill();
        process?.WaitForExit();
    }
}
