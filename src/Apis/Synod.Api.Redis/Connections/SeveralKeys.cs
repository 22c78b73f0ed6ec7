using System.Buffers;
using Synod.Api.Redis.Changes;
using Synod.Api.Redis.Keys;
using Synod.Api.Redis.Protocol;
using Synod.Api.Redis.Strings;
using Synod.Registers.Requests;

namespace Synod.Api.Redis.Connections;

/// <summary>
/// A command on several keys. Each key gets a call, and the batch runs them as one transaction. So all its
/// changes succeed, or all have the same error.
/// </summary>
internal sealed class SeveralKeys : IPendingReply
{
    private readonly List<KeyRead> _reads = [];
    private readonly List<KeyChange> _changes = [];
    private readonly AnswerSize _size = new();
    private readonly bool _isGet;
    private readonly bool _isSet;

    private SeveralKeys(CommandSpec spec) =>
        (_isGet, _isSet) = (spec.ForEachKey == StringCommands.GetIfString, spec.Keys.Step == 2);

    /// <summary>Adds a command to a batch.</summary>
    /// <returns>False if the command cannot be split by its keys, or is malformed.</returns>
    public static bool TryAdd(CommandBatch batch, int database, Command command, CommandSpec spec)
    {
        var arguments = command.Arguments;
        var (step, isRead) = (spec.Keys.Step, spec.IsRead);
        if (spec.ForEachKey is not { } name || !spec.Accepts(arguments.Count) || (arguments.Count - 1) % step != 0)
        {
            return false;
        }
        var several = new SeveralKeys(spec);
        batch.Add(several);

        // A transaction has one change for each key. The last one counts.
        var last = new Dictionary<ReadOnlyMemory<byte>, int>(KeyComparer.Instance);
        for (var i = 1; !isRead && i < arguments.Count; i += step)
        {
            last[command.Memory(i)] = i;
        }
        for (var i = 1; i < arguments.Count; i += step)
        {
            if (!isRead && last[command.Memory(i)] != i)
            {
                continue;
            }
            several.Add(batch, database, several._isSet
                ? Command.Of(arguments.Protocol, arguments.Now, name, command.Memory(i), command.Memory(i + 1))
                : Command.Of(arguments.Protocol, arguments.Now, name, command.Memory(i)));
        }
        return true;
    }

    /// <inheritdoc/>
    public bool HasEnded =>
        _reads.TrueForAll(static read => read.HasEnded) && _changes.TrueForAll(static change => change.HasEnded);

    /// <inheritdoc/>
    public void WriteTo(ReplyWriter reply)
    {
        if (FailureOf() is { } error)
        {
            _reads.ForEach(static read => read.ReleaseValue());
            reply.Error(error);
        }
        else if (_changes.Count > 0 && _changes.TrueForAll(static change => change.Answer.Span[0] == (byte)'-'))
        {
            _changes[0].WriteTo(reply);
        }
        else if (_isSet)
        {
            reply.Ok();
        }
        else if (_isGet)
        {
            reply.Array(_reads.Count);
            _reads.ForEach(read => read.WriteTo(reply));
        }
        else
        {
            reply.Integer(_reads.Count(IsOne) + _changes.Count(IsOne));
        }
    }

    private void Add(CommandBatch batch, int database, Command command)
    {
        var function = CommandTable.FindChange(command.Arguments[0])!;
        var (key, continues) = (Databases.RegisterOf(database, command.Memory(1)), _reads.Count + _changes.Count > 0);
        if (function.IsRead)
        {
            var read = new KeyRead(batch, key, command, function, _size) { ContinuesCommand = continues };
            _reads.Add(read);
            batch.Add(read);
            return;
        }
        var change = new KeyChange(batch, key, command, function) { ContinuesCommand = continues };
        _changes.Add(change);
        batch.Add(change);
    }

    private static bool IsOne(IPendingReply call)
    {
        var answer = new ArrayBufferWriter<byte>(16);
        call.WriteTo(new ReplyWriter(answer));
        return answer.WrittenSpan.SequenceEqual(":1\r\n"u8);
    }

    /// <summary>Returns one error for all keys, or null.</summary>
    private string? FailureOf()
    {
        if (_reads.Find(read => read.Failure is not null) is { } failed)
        {
            // A retry cannot succeed if the answer is too long, although an earlier key has failed for another reason.
            return FailureText.OfRead(_size.IsExceeded ? RegisterFailure.TooLarge : failed.Failure!.Value);
        }
        if (_changes is not [{ Failure: { } failure }, ..])
        {
            return null;
        }
        return _isSet ? FailureText.OfChange(failure) : FailureText.OfDeletion(failure);
    }
}
