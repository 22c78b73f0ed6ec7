using System.Buffers.Text;
using Synod.Api.Redis.Changes;
using Synod.Api.Redis.Protocol;
using Synod.Registers.Requests;

namespace Synod.Api.Redis.Transactions;

/// <summary>
/// Executes the commands that a transaction on several keys has for one of them. Its outcome is an array with each
/// answer as a bulk string. Any other outcome aborts the transaction: a refusal, or null for a watched key that has
/// changed.
/// </summary>
internal static class PartChange
{
    private const int FirstCommand = 2;

    private static readonly byte[] Name = "exec-part"u8.ToArray();

    public static CommandSpec[] All =>
        [new("exec-part", -2, false, Execute, KeyPlaces.None) { IsInternal = true, FirstCommand = FirstCommand }];

    public static ReadOnlyMemory<byte> Encode(
        int protocol, long now, WatchedState? watched, IEnumerable<Command> commands) => Command.Of(
            protocol, now, [Name, TransactionChange.Encode(watched), .. commands.Select(static c => c.Bytes)]).Bytes;

    public static bool HasAnswers(ReadOnlySpan<byte> outcome) => outcome is [(byte)'*', not (byte)'-', ..];

    /// <summary>Takes the next answer from an outcome that <see cref="HasAnswers"/>. The first position is 0.</summary>
    public static ReadOnlyMemory<byte> TakeAnswer(ReadOnlyMemory<byte> outcome, ref int next)
    {
        next = next == 0 ? outcome.Span.IndexOf((byte)'\n') + 1 : next;
        return TakeBulk(outcome, ref next);
    }

    public static ReadOnlyMemory<byte> TakeBulk(ReadOnlyMemory<byte> answers, ref int next)
    {
        _ = Utf8Parser.TryParse(answers.Span[(next + 1)..], out int length, out var digits);
        var start = next + 1 + digits + 2;
        next = start + length + 2;
        return answers.Slice(start, length);
    }

    private static void Execute(RegisterEdit register, Arguments arguments, ReplyWriter reply)
    {
        if (TransactionChange.HasChanged(register, arguments[1]))
        {
            reply.NullArray();
            return;
        }
        if (register.Halvings > 0)
        {
            var length = Math.Max(register.Value.Length, RedisChanges.LengthCreatedBy(arguments, FirstCommand));
            register.Work.Grant((long)WorkShare.StepsPerLockedByte * length);
        }
        reply.Array(arguments.Count - FirstCommand);
        var answer = new AnswerBuffer(RespLimits.OutcomeBytesMax);
        for (var i = FirstCommand; i < arguments.Count && register.Refusal is null; i++)
        {
            answer.Clear();
            TransactionChange.ExecutePart(
                register, arguments[i], new ReplyWriter(answer) { Protocol = reply.Protocol });
            reply.Bulk(answer.Written);
        }
    }
}
