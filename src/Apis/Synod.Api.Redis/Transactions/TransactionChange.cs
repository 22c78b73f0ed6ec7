using System.Globalization;
using System.Text;
using Synod.Api.Redis.Changes;
using Synod.Api.Redis.Channels;
using Synod.Api.Redis.Protocol;
using Synod.Registers.Requests;

namespace Synod.Api.Redis.Transactions;

/// <summary>Executes the commands of a transaction on one register, if its watched version is still the same.</summary>
internal static class TransactionChange
{
    /// <summary>The beginning of the error for a transaction that Synod refuses. The reason follows.</summary>
    public const string Aborted = "EXECABORT Transaction discarded because of: ";

    private const int FirstCommand = 3;

    /// <summary>Precedes the version of an empty register.</summary>
    private const char EmptyMark = '+';

    /// <summary>The name of the change. Its arguments: the key, the watched version or nothing, the commands.</summary>
    public static readonly byte[] Name = "exec"u8.ToArray();

    /// <summary>The name of a part whose argument is its answer.</summary>
    public static readonly byte[] AnswerName = "exec-answer"u8.ToArray();

    /// <summary>The name of a part whose arguments are a whole PUBLISH or SPUBLISH.</summary>
    public static readonly byte[] PublishName = "exec-publish"u8.ToArray();

    public static CommandSpec Whole =>
        new("exec", -3, false, Execute, KeyPlaces.None) { IsInternal = true, FirstCommand = FirstCommand };

    public static CommandSpec[] All =>
    [
        new("exec-answer", 2, false, static (_, arguments, reply) => reply.Raw(arguments[1]), KeyPlaces.None)
        {
            IsInternal = true,
        },
        new("exec-publish", 4, false, Publish, KeyPlaces.None) { IsInternal = true },
    ];

    /// <summary>The argument for the watched version.</summary>
    public static byte[] Encode(WatchedState? watched) => watched is { } state
        ? Encoding.ASCII.GetBytes(
            string.Create(CultureInfo.InvariantCulture, $"{(state.IsEmpty ? EmptyMark : null)}{state.Version}"))
        : [];

    /// <summary>Whether the register is not in the state that <see cref="Encode"/> has written.</summary>
    public static bool HasChanged(RegisterEdit register, ReadOnlySpan<byte> watched) => !watched.IsEmpty
        && (!ulong.TryParse(watched, CultureInfo.InvariantCulture, out var version)
            || !new WatchedState(version, watched[0] == EmptyMark).IsUnchanged(register.Version));

    public static void ExecutePart(RegisterEdit register, ReadOnlySpan<byte> command, ReplyWriter reply)
    {
        if (!Arguments.AreValid(command))
        {
            register.Refuse("ERR the command is malformed", reply);
            return;
        }
        if (register.IsLong)
        {
            // The usual limit also bounds the memory of most commands.
            var mayRunLong = CommandTable.FindChange(new Arguments(command)[0]) is { MayRunLong: true };
            register.Work.Allow(mayRunLong ? WorkBudget.LongStepsMax : WorkBudget.StepsMax);
        }
        RedisChanges.Execute(register, new Arguments(command), reply);
    }

    private static void Publish(RegisterEdit register, Arguments arguments, ReplyWriter reply) => register.Publish(
        new Publication(
            CommandTable.Find(arguments[1])?.Publishes ?? ChannelKind.Plain, arguments[2].ToArray(),
            arguments[3].ToArray(), CountAt: reply.Position + ":".Length),
        reply);

    private static void Execute(RegisterEdit register, Arguments arguments, ReplyWriter reply)
    {
        if (HasChanged(register, arguments[2]))
        {
            reply.NullArray();
            return;
        }
        reply.Array(arguments.Count - FirstCommand);
        try
        {
            for (var i = FirstCommand; i < arguments.Count && register.Refusal is null; i++)
            {
                ExecutePart(register, arguments[i], reply);
            }
        }
        catch (LimitException limit)
        {
            register.Refusal = limit.Message;
        }
        if (register.Refusal is { } refusal)
        {
            register.Refusal = Aborted + refusal;
        }
    }
}
