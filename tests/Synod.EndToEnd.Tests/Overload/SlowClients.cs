using System.Net.Sockets;

namespace Synod.EndToEnd.Tests.Overload;

/// <summary>Clients of one port that read long values at about 256 KiB/s, or write one at an eighth of that.</summary>
internal sealed class SlowClients(ClientPort port) : IDisposable
{
    private const int StepBytes = 64 << 10;
    private const int ReadsPerClient = 100;
    private const int WithheldBytes = 1000;

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(250);

    private readonly CancellationTokenSource _ends = new(TestCluster.Patience);
    private readonly List<PortClient> _clients = [];

    /// <summary>Returns when the first bytes of the answer have arrived. A refused read is repeated.</summary>
    public async Task AddReaderAsync(Step read)
    {
        byte[] many = [.. Enumerable.Repeat(read.Request, ReadsPerClient).SelectMany(static request => request)];
        PortClient client;
        do
        {
            _ends.Token.ThrowIfCancellationRequested();
            client = new PortClient(port);
            _clients.Add(client);
        }
        while (await client.BeginAsync([read], many, _ends.Token) is not null);
        _ = RunAsync(() => client.TryReadAsync(StepBytes, _ends.Token));
    }

    /// <summary>Sends the first step of a write slowly, but not its last bytes.</summary>
    /// <param name="write">The steps.</param>
    /// <param name="quickBytes">The bytes that are sent at once.</param>
    /// <returns>Sends the rest at once. Its result is null after success, and otherwise the error.</returns>
    public async Task<Func<Task<string?>>> AddWriterAsync(Step[] write, int quickBytes = 0)
    {
        var client = new PortClient(port);
        _clients.Add(client);
        Assert.Null(await client.BeginAsync([], default, _ends.Token));
        var request = write[0].Request;
        var sent = 0;
        var isEnding = false;
        var sending = RunAsync(async () =>
        {
            var end = Math.Min(Math.Max(quickBytes, sent + (StepBytes / 8)), request.Length - WithheldBytes);
            await client.SendAsync(request.AsMemory(sent..end), _ends.Token);
            sent = end;
            return !Volatile.Read(ref isEnding);
        });
        return async () =>
        {
            Volatile.Write(ref isEnding, true);
            await sending;
            Step[] rest = [write[0] with { Request = request[sent..] }, .. write[1..]];
            return await client.ContinueAsync(rest, _ends.Token);
        };
    }

    public void Dispose()
    {
        _ends.Cancel();
        _clients.ForEach(static client => client.Dispose());
        _ends.Dispose();
    }

    private async Task RunAsync(Func<Task<bool>> step)
    {
        try
        {
            while (await step())
            {
                await Task.Delay(Pause, _ends.Token);
            }
        }
        catch (Exception e) when (e is IOException or SocketException or OperationCanceledException
            or ObjectDisposedException)
        {
            // The connection or the test has ended.
        }
    }
}
