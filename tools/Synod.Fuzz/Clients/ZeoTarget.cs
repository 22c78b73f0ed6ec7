using System.Buffers;
using System.Buffers.Binary;
using System.IO.Pipelines;
using Microsoft.AspNetCore.Connections;
using Synod.Api.Zeo;
using Synod.Api.Zeo.Databases;
using Synod.Api.Zeo.Protocol;
using Synod.Engine;
using Synod.Fuzz.Nodes;

namespace Synod.Fuzz.Clients;

/// <summary>
/// The messages of a ZEO client. Each part of the input is one, and gets its length unless it begins with a zero. Each
/// request must be answered, or the connection closed. Afterwards the database must serve another client.
/// </summary>
internal sealed class ZeoTarget : FuzzTarget
{
    private const int MessagesMax = 24;

    public override string Name => "zeo";

    public override string[] Assemblies => ["Synod.Api.Zeo", "Synod.Objects"];

    public override IEnumerable<string> Words =>
    [
        "LAST TID", "\u00a7undoLog", "\u00aerestoreBlobEnd", "\u00a6.reply", "\u00dd\u007f\u00ff\u00ff\u00ff",
        "\u00cf" + new string('\u00ff', 8), "\u00d3\u0080\0\0\0\0\0\0\0", "\u00d2\u0080\0\0\0",
        "\u00ce\u007f\u00ff\u00ff\u00ff",
        "\u007f" + new string('\u00ff', 7), new string('\u00ff', 8),
    ];

    public override IEnumerable<byte[]> Seeds() => ZeoScripts.All.Select(static script => Parts.Join(script));

    protected override bool Run(byte[] input)
    {
        var database = new ZeoDatabase("db", StandingTime.Instance);
        var group = database.GroupOf(1, isInMemory: true);
        var node = new LogNode(create: (options, environment) =>
            new StateMachineNode(options, group.Create(""), group.CreateService!(), environment));
        var log = new BugLog();
        var api = new ZeoApi(new Dictionary<string, StateMachineNode> { [group.Name] = node.Node }, [database], log)
        {
            Time = StandingTime.Instance,
        };
        var isAccepted = Talk(node, api, Parts.Split(input, MessagesMax));
        Require(Talk(node, api, [.. ZeoScripts.CommitOf(oid: 0x5eed_5eed)]), "the database serves no more");
        log.ThrowIfAny();
        return isAccepted;
    }

    /// <summary>Returns whether the server has neither sent an error nor closed the connection.</summary>
    private static bool Talk(LogNode node, ZeoApi api, List<byte[]> messages)
    {
        var client = new Client(node, api);
        client.Send(ZeoMessage.Greeting);
        foreach (var message in messages.Prepend(ZeoScripts.Register))
        {
            if (message is [0, ..])
            {
                client.Send(message);
                break;
            }
            client.Send(ZeoScripts.Framed(client.Answers.WithLastTid(message)));
            if (ZeoAnswers.IsAwaited(message))
            {
                node.RunUntil(client.TryTakeAnswer, "an answer");
            }
        }
        var isAccepted = !client.IsClosed && !client.Answers.HasError;
        client.End();
        return isAccepted;
    }

    private sealed record Duplex(PipeReader Input, PipeWriter Output) : IDuplexPipe;

    private sealed class Client : DefaultConnectionContext
    {
        private static readonly PipeOptions Inline = new(
            readerScheduler: PipeScheduler.Inline, writerScheduler: PipeScheduler.Inline, pauseWriterThreshold: 0,
            resumeWriterThreshold: 0, useSynchronizationContext: false);

        private readonly Pipe _requests = new(Inline);
        private readonly Pipe _answers = new(Inline);
        private readonly CancellationTokenSource _closed = new();
        private readonly LogNode _node;
        private readonly Task _serving;

        public Client(LogNode node, ZeoApi api)
        {
            (Transport, ConnectionClosed, _node) = (new Duplex(_requests.Reader, _answers.Writer), _closed.Token, node);
            _serving = api.ServeAsync(this);
        }

        public ZeoAnswers Answers { get; } = new();

        public bool IsClosed => _serving.IsCompleted || ConnectionClosed.IsCancellationRequested;

        public void Send(byte[] bytes)
        {
            foreach (var piece in Pieces(bytes))
            {
                _requests.Writer.WriteAsync(piece).AsTask().GetAwaiter().GetResult();
            }
        }

        /// <summary>Reads the messages that have arrived. Returns true after an answer, or if none can come.</summary>
        public bool TryTakeAnswer()
        {
            var isAnswered = IsClosed;
            if (_answers.Reader.TryRead(out var read))
            {
                var rest = read.Buffer.ToArray().AsMemory();
                while (BinaryPrimitives.TryReadInt32BigEndian(rest.Span, out var length)
                    && sizeof(int) + length is var end && end <= rest.Length)
                {
                    isAnswered |= end != ZeoMessage.Greeting.Length && Answers.Take(rest[sizeof(int)..end]);
                    rest = rest[end..];
                }
                _answers.Reader.AdvanceTo(read.Buffer.GetPosition(read.Buffer.Length - rest.Length), read.Buffer.End);
            }
            return isAnswered;
        }

        public void End()
        {
            _requests.Writer.Complete();
            _node.Await(_serving, "the end of the connection");
        }

        /// <summary>Like the HTTP server, it cancels the token on another thread.</summary>
        public override void Abort(ConnectionAbortedException abortReason)
        {
            _ = _closed.CancelAsync();
            _node.Wake();
        }
    }
}
