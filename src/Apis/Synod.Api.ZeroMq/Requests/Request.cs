using System.Buffers.Text;
using System.Diagnostics;
using System.Text;
using Synod.Api.ZeroMq.Connections;
using Synod.Engine.Requests;
using Synod.Hosting.Audit;
using Synod.Hosting.Serving;
using Synod.KeyValue;
using Synod.KeyValue.Outcomes;
using Synod.Protocol.ZeroMq;

namespace Synod.Api.ZeroMq.Requests;

/// <summary>
/// One request: the frames of its envelope, the command, the client's session, a sequence number, and the arguments.
/// Exactly one answer must follow.
/// </summary>
/// <param name="message">All frames.</param>
/// <param name="envelopeFrames">The number of frames before the command. The answer starts with the same ones.</param>
/// <param name="connection">The connection.</param>
internal sealed class Request(Message message, int envelopeFrames, RequestConnection connection)
{
    /// <summary>The frames between the envelope and the arguments.</summary>
    public const int HeadFrames = 3;

    private readonly long _began = Stopwatch.GetTimestamp();

    /// <summary>The user of the connection when the request arrived.</summary>
    public Caller Caller { get; } = connection.Caller;

    /// <summary>The number of arguments.</summary>
    public int Count => Math.Max(0, message.Count - envelopeFrames - HeadFrames);

    /// <summary>The name of the command; empty if the frame is missing.</summary>
    public ReadOnlySpan<byte> Command => Frame(0).Span;

    /// <summary>The id of the command in the client's session; null if the request has no session.</summary>
    public ClientCommandId? Client { get; private set; }

    /// <summary>Whether the connection is closed, so that the answer is discarded.</summary>
    public bool IsAbandoned => connection.HasEnded;

    /// <summary>An argument.</summary>
    public ReadOnlyMemory<byte> this[int index] => Frame(HeadFrames + index);

    /// <summary>Reads the session and the sequence number. Returns false if they are not numbers.</summary>
    public bool TryReadClient()
    {
        if (Frame(1).IsEmpty)
        {
            return true;
        }
        if (!TryParse(Frame(1).Span, out ulong session) || !TryParse(Frame(2).Span, out ulong sequence) || sequence == 0)
        {
            return false;
        }
        Client = new ClientCommandId(Masked(session), sequence);
        return true;
    }

    /// <summary>Reads an argument that is a number. It may be missing or empty if <c>absent</c> has a value.</summary>
    /// <exception cref="BadRequestException">It is no such number. The client gets the <c>problem</c>.</exception>
    public long Number(int index, string problem, long? absent = null, long least = 0, long most = long.MaxValue) =>
        this[index].IsEmpty && absent is { } usual ? usual
        : TryParse(this[index].Span, out long number) && number >= least && number <= most ? number
        : throw new BadRequestException(problem);

    /// <summary>Begins an answer with the status <c>done</c>. <see cref="End"/> sends it.</summary>
    public MessageWriter BeginDone() => Begin("done"u8);

    /// <summary>Answers that the command was carried out, with one number for each result.</summary>
    public void Done(params ReadOnlySpan<long> results)
    {
        var answer = BeginDone();
        foreach (var result in results)
        {
            answer.Number(result);
        }
        End(answer);
    }

    /// <summary>
    /// Converts between the id of a session in the cluster and the number that its user sees. Other users do not know
    /// the mask, so the same number gives them neither the session nor its outcomes.
    /// </summary>
    public ulong Masked(ulong session) => session ^ Caller.PasswordStamp;

    /// <summary>Sends an answer.</summary>
    public void End(MessageWriter answer, RequestResult result = RequestResult.Ok)
    {
        connection.Metrics.Ended(Caller.Name, result, _began);
        connection.Answer(answer.End(), message.Length);
    }

    /// <summary>Sends the answer to a read, or refuses the read if there is no room. Never for a change.</summary>
    public void EndRead(MessageWriter answer)
    {
        if (HasRoomForRead(answer.Length))
        {
            End(answer);
        }
    }

    /// <summary>Answers that the command changed nothing.</summary>
    /// <remarks>
    /// Authentication can be turned on while a request runs. The next attempt then has the client's checked password.
    /// </remarks>
    public void NotDone(string reason, string text) => Answer(
        "not-done"u8,
        reason == Reasons.Denied && (connection.Login is { HasEarlyPassword: true } || connection.Caller != Caller)
            ? Reasons.Retry : reason,
        text);

    /// <summary>Answers that the command may or may not have been carried out.</summary>
    public void Unknown(string reason, string text) => Answer("unknown"u8, reason, text);

    /// <summary>Whether the client has room for the answer to a read. If not, the request is answered.</summary>
    public bool HasRoomForRead(int bytes = 0)
    {
        if (!IsAbandoned && connection.HasRoom(bytes))
        {
            return true;
        }
        NotDone(Reasons.Retry, "too many answers wait for clients to read them");
        return false;
    }

    /// <summary>Answers with the result of a change.</summary>
    public void Answer(StoreOutcome outcome)
    {
        switch (outcome)
        {
            case ErrorOutcome { Error: StoreError.DoneWithoutAnswer }:
                Unknown(Reasons.Timeout, "the command was carried out, but its answer is too large");
                break;
            case ErrorOutcome refused:
                Refuse(refused.Error);
                break;
            case TxnOutcome { Succeeded: false }:
                NotDone(Reasons.Conflict, "a key does not have the expected version");
                break;
            case DeleteOutcome delete:
                Done(delete.Revision, delete.Deleted);
                break;
            case LeaseGrantOutcome grant:
                Done(grant.Id, grant.TtlSeconds);
                break;
            default:
                Done(outcome.Revision);
                break;
        }
    }

    /// <summary>Answers that the store refuses the command.</summary>
    public void Refuse(StoreError error)
    {
        var (reason, text) = Reasons.Of(error);
        NotDone(reason, text);
    }

    /// <summary>Answers that the node could not end the request.</summary>
    public void Fail(Failure failure)
    {
        var (isUnknown, reason, text) = Reasons.Of(failure);
        if (isUnknown)
        {
            Unknown(reason, text);
        }
        else
        {
            NotDone(reason, text);
        }
    }

    private MessageWriter Begin(ReadOnlySpan<byte> status)
    {
        var answer = MessageWriter.Scratch();
        for (var index = 0; index < envelopeFrames; index++)
        {
            answer.Frame(message[index].Span);
        }
        answer.Frame(Frame(2).Span);
        answer.Frame(status);
        return answer;
    }

    private void Answer(ReadOnlySpan<byte> status, string reason, string text)
    {
        if (reason == Reasons.Denied)
        {
            // Only known commands get here. The first argument of each is a name or a number, and never a value.
            connection.Login?.Audit.Denied(Encoding.ASCII.GetString(Command), AuditObject.Of("argument", this[0].Span));
        }
        if (reason == Reasons.Limit)
        {
            connection.Metrics.Refusals.Add(text);
        }
        var answer = Begin(status);
        answer.Frame(Encoding.ASCII.GetBytes(reason));
        answer.Frame(Encoding.UTF8.GetBytes(text));
        End(answer, Reasons.ResultOf(reason));
    }

    private ReadOnlyMemory<byte> Frame(int index) =>
        envelopeFrames + index < message.Count ? message[envelopeFrames + index] : default;

    private static bool TryParse(ReadOnlySpan<byte> digits, out ulong number) =>
        Utf8Parser.TryParse(digits, out number, out var read) && read == digits.Length;

    private static bool TryParse(ReadOnlySpan<byte> digits, out long number) =>
        Utf8Parser.TryParse(digits, out number, out var read) && read == digits.Length;
}

/// <summary>A command refuses its arguments before it has begun anything.</summary>
internal sealed class BadRequestException(string problem) : Exception(problem);
