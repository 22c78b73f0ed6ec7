using System.Text;
using Synod.Api.Redis.Channels;
using Synod.Api.Redis.Protocol;
using Synod.Registers;
using Synod.Registers.Copies;
using Synod.Registers.Values;

namespace Synod.Api.Redis.Changes;

/// <summary>
/// Executes Redis commands as changes of registers. The outcome of a change is the answer in Redis's protocol. The
/// result depends only on the register and the command.
/// </summary>
internal sealed class RedisChanges : IChangeFunction, IRegisterClasses
{
    private static readonly byte[] Ok = "+OK\r\n"u8.ToArray();
    private static readonly byte[] Malformed = "-ERR the change is malformed\r\n"u8.ToArray();

    /// <summary>The outcome of a change whose answer exceeds the limit. The change did nothing.</summary>
    internal static readonly byte[] AnswerTooLong = Encoding.ASCII.GetBytes($"-{KnownErrors.LongAnswer}\r\n");

    [ThreadStatic]
    private static AnswerBuffer? s_outcome;

    /// <inheritdoc/>
    public ChangeResult Apply(in RegisterView current, ReadOnlySpan<byte> change)
    {
        if (!Arguments.AreValid(change))
        {
            // An application in the same cluster forwards its changes too.
            return ValueChanges.Understands(change)
                ? ValueChanges.Instance.Apply(current, change)
                : new ChangeResult { Outcome = Malformed };
        }
        var arguments = new Arguments(change);
        var register = new RegisterEdit(current, arguments.Now) { Halvings = arguments.Halvings };
        if (!TryRun(register, arguments, s_outcome ??= new AnswerBuffer(RespLimits.OutcomeBytesMax), out var outcome))
        {
            return new() { Outcome = register is { Halvings: > 0, Work.Left: < 0 } ? WorkShare.Exceeded : outcome };
        }
        register.EncodeFor(current);
        return register.Result(outcome);
    }

    /// <inheritdoc/>
    public ReadOnlyMemory<byte> MoveVersions(ReadOnlyMemory<byte> payload, ulong version, ulong moved) =>
        LockRules.MoveToken(payload, version, moved);

    byte IRegisterClasses.GroupOf(ReadOnlySpan<byte> key) => Keys.Databases.NumberOf(key);

    /// <summary>
    /// Executes a change. Returns false if its edits must be discarded; the outcome is an error then.
    /// </summary>
    internal static bool TryRun(
        RegisterEdit register, Arguments arguments, AnswerBuffer output, out ReadOnlyMemory<byte> outcome)
    {
        output.Clear();
        try
        {
            Execute(register, arguments, new ReplyWriter(output) { Protocol = arguments.Protocol });
        }
        catch (AnswerTooLongException)
        {
            outcome = AnswerTooLong;
            return false;
        }
        catch (LimitException limit)
        {
            register.Refusal = limit.Message;
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            // The node stops if a change function throws. A defect in one command must not have that effect.
            outcome = Encoding.UTF8.GetBytes(
                $"-ERR a defect in Synod prevented the command, nothing was changed: {e.GetType().Name}\r\n");
            return false;
        }
        if (register.Refusal is { } refusal)
        {
            output.Clear();
            new ReplyWriter(output).Error(refusal);
            outcome = output.Written.ToArray();
            return false;
        }
        var answer = output.Written;
        outcome = !register.Publications.IsEmpty ? Publication.ToOutcome(answer.ToArray(), register.Publications)
            : answer.SequenceEqual(Ok) ? Ok : answer.ToArray();
        return true;
    }

    /// <inheritdoc/>
    public bool ReadsTimeToLive(ReadOnlySpan<byte> change)
    {
        var command = Find(change);
        if (command is not { FirstCommand: { } first })
        {
            return ReadsTimeToLive(command, change);
        }
        var arguments = new Arguments(change);
        for (var i = first; i < arguments.Count; i++)
        {
            if (ReadsTimeToLive(Find(arguments[i]), arguments[i]))
            {
                return true;
            }
        }
        return false;
    }

    /// <inheritdoc/>
    public bool TakesSpace(ReadOnlySpan<byte> change) =>
        Find(change) is not { TakesNoSpace: true } && ValueChanges.Instance.TakesSpace(change);

    /// <summary>Executes one command on a register, or on the registers of its keys.</summary>
    /// <exception cref="LimitException">The edits must be discarded.</exception>
    internal static void Execute(RegisterEdit register, Arguments arguments, ReplyWriter reply)
    {
        if (CommandTable.FindChange(arguments[0]) is { } command && command.Accepts(arguments.Count))
        {
            command.Function!(command.Keys.IsOne ? register.Of(arguments[1]) : register, arguments, reply);
        }
        else
        {
            // The API checks commands before it submits them, so this one comes from a node with another version.
            register.Refuse($"ERR this node does not know the command '{arguments.Name}' in this form", reply);
        }
    }

    /// <summary>The longest value that a command or part of a transaction creates by writing at an offset.</summary>
    internal static int LengthCreatedBy(ReadOnlySpan<byte> change) => Find(change) is { FirstCommand: { } first }
        ? LengthCreatedBy(new Arguments(change), first) : OffsetOf(change);

    /// <summary>The same for the commands that are the arguments from an index on.</summary>
    internal static int LengthCreatedBy(Arguments arguments, int first)
    {
        var length = 0;
        for (var i = first; i < arguments.Count; i++)
        {
            length = Math.Max(length, OffsetOf(arguments[i]));
        }
        return length;
    }

    private static int OffsetOf(ReadOnlySpan<byte> bytes) =>
        Find(bytes) is { WritesAt: { } offsetOf } command && command.Accepts(new Arguments(bytes).Count)
            ? (int)Math.Clamp(offsetOf(new Arguments(bytes)), 0, RespLimits.ArgumentBytesMax) : 0;

    private static bool ReadsTimeToLive(CommandSpec? command, ReadOnlySpan<byte> bytes) =>
        command?.ReadsTimeToLive(new Arguments(bytes).Count) == true;

    private static CommandSpec? Find(ReadOnlySpan<byte> bytes) =>
        Arguments.AreValid(bytes) ? CommandTable.FindChange(new Arguments(bytes)[0]) : null;
}
