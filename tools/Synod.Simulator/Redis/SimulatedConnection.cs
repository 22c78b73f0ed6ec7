using System.Buffers;
using System.IO.Pipelines;
using System.Text;
using Microsoft.AspNetCore.Connections;
using Synod.Api.Redis;
using Synod.Paxos;
using Synod.Simulation.Registers.Nodes;
using Synod.Simulation.Time;
using Synod.Simulator.Apis;

namespace Synod.Simulator.Redis;

/// <summary>A client's connection to the Redis API of one process. Pipes take the place of a socket.</summary>
internal sealed class SimulatedConnection
{
    private static readonly PipeOptions Inline = new(
        readerScheduler: PipeScheduler.Inline, writerScheduler: PipeScheduler.Inline, pauseWriterThreshold: 0,
        useSynchronizationContext: false);

    private readonly Pipe _requests = new(Inline);
    private readonly Pipe _answers = new(Inline);
    private readonly Chance _chance;

    /// <summary>The sent parts that have not arrived, in order. Null stands for the end of the connection.</summary>
    private readonly Queue<byte[]?> _sent = new();
    private readonly Queue<TaskCompletionSource<RespReply?>> _awaited = new();
    private string _received = "";

    public SimulatedConnection(RegisterProcess process, RedisApi api, Chance chance)
    {
        Process = process;
        _chance = chance;
        var context = new DefaultConnectionContext("") { Transport = new Pipes(_requests.Reader, _answers.Writer) };
        Served = api.ServeAsync(context);
        Scheduler.Start(() => Served);
        Scheduler.Start(ReceiveAsync);
    }

    public RegisterProcess Process { get; }

    /// <summary>Ends when the API has ended the connection.</summary>
    public Task Served { get; }

    public bool IsClosed { get; private set; }

    private Scheduler Scheduler => Process.Scheduler;

    /// <summary>Sends commands as one pipeline, which sometimes arrives in two parts.</summary>
    /// <returns>For each command its answer, or null if the client has given up and closed the connection.</returns>
    public Task<RespReply?>[] Send(IReadOnlyList<string[]> commands, TimeSpan patience)
    {
        Check.That(!IsClosed);
        var answers = commands.Select(static _ => new TaskCompletionSource<RespReply?>()).ToList();
        answers.ForEach(_awaited.Enqueue);
        var partSize = _chance.OneIn(4) ? _chance.Between((commands.Count + 1) / 2, commands.Count) : commands.Count;
        foreach (var part in commands.Chunk(partSize))
        {
            Transmit([.. part.SelectMany(RespReply.Encode)]);
        }
        Scheduler.After(patience, () =>
        {
            if (!answers[^1].Task.IsCompleted)
            {
                Close();
            }
        });
        return [.. answers.Select(static answer => answer.Task)];
    }

    /// <summary>The node can still run the commands that were sent.</summary>
    public void Close()
    {
        if (!IsClosed)
        {
            IsClosed = true;
            Transmit(null);
            while (_awaited.TryDequeue(out var answer))
            {
                answer.SetResult(null);
            }
        }
    }

    private void Transmit(byte[]? bytes)
    {
        _sent.Enqueue(bytes);
        Process.Deliver(_chance.ClientDelay(), () =>
        {
            if (_sent.Dequeue() is { } oldest)
            {
                Check.That(_requests.Writer.WriteAsync(oldest).AsTask().IsCompletedSuccessfully);
            }
            else
            {
                _requests.Writer.Complete();
            }
        });
    }

    private async Task ReceiveAsync()
    {
        while (true)
        {
            var read = await _answers.Reader.ReadAsync();
            _received += Encoding.Latin1.GetString(read.Buffer.ToArray());
            _answers.Reader.AdvanceTo(read.Buffer.End);
            await Scheduler.DelayAsync(_chance.ClientDelay());
            for (var end = 0; !IsClosed && RespReply.TryRead(_received, ref end) is { } reply; end = 0)
            {
                _received = _received[end..];
                _awaited.Dequeue().SetResult(reply);
            }
        }
    }

    private sealed record Pipes(PipeReader Input, PipeWriter Output) : IDuplexPipe;
}
