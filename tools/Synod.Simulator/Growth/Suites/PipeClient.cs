using System.Buffers;
using System.IO.Pipelines;
using Microsoft.AspNetCore.Connections;
using Synod.Hosting.Http;
using Synod.Simulator.Apis;

namespace Synod.Simulator.Growth.Suites;

/// <summary>A connection to an API, without a socket and without delay.</summary>
internal sealed class PipeClient
{
    private const string Closed = "The API has closed the connection.";

    private static readonly PipeOptions Inline = new(
        readerScheduler: PipeScheduler.Inline,
        writerScheduler: PipeScheduler.Inline,
        pauseWriterThreshold: 0,
        useSynchronizationContext: false);

    private readonly Pipe _requests = new(Inline);
    private readonly Pipe _answers = new(Inline);

    public PipeClient(MeteredCluster cluster, IConnectionApi api) => cluster.World.Scheduler.Start(() =>
        api.ServeAsync(new DefaultConnectionContext("") { Transport = new Pipes(_requests.Reader, _answers.Writer) }));

    public async Task SendAsync(byte[] bytes) => await _requests.Writer.WriteAsync(bytes);

    /// <summary>Waits for so many bytes. Without a count, it returns those that arrive next.</summary>
    public async Task<byte[]> ReceiveAsync(int? count = null)
    {
        if (count == 0)
        {
            return [];
        }
        var arrived = (await _answers.Reader.ReadAtLeastAsync(count ?? 1)).Buffer;
        if (arrived.Length < (count ?? 1))
        {
            throw new InvalidOperationException(Closed);
        }
        return Take(arrived.Slice(0, count ?? arrived.Length));
    }

    /// <summary>Waits for the bytes up to and including the next line feed.</summary>
    public async Task<byte[]> ReceiveLineAsync()
    {
        while (true)
        {
            var read = await _answers.Reader.ReadAsync();
            if (read.Buffer.PositionOf((byte)'\n') is { } end)
            {
                return Take(read.Buffer.Slice(0, read.Buffer.GetPosition(1, end)));
            }
            if (read.IsCompleted)
            {
                throw new InvalidOperationException(Closed);
            }
            _answers.Reader.AdvanceTo(read.Buffer.Start, read.Buffer.End);
        }
    }

    public void Close() => _requests.Writer.Complete();

    private byte[] Take(ReadOnlySequence<byte> arrived)
    {
        var bytes = arrived.ToArray();
        _answers.Reader.AdvanceTo(arrived.End);
        return bytes;
    }

    private sealed record Pipes(PipeReader Input, PipeWriter Output) : IDuplexPipe;
}
