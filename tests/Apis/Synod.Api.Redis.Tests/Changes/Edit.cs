using System.Text;
using Synod.Api.Redis.Changes;
using Synod.Api.Redis.Protocol;
using Synod.Registers;

namespace Synod.Api.Redis.Tests.Changes;

/// <summary>One register without a server, so that a test can count the work of each change.</summary>
internal sealed class Edit
{
    private RegisterView _state = new(null, 0, 1, null);

    /// <summary>The work of the last change.</summary>
    public long Steps { get; private set; }

    public static Command CommandOf(params IEnumerable<string> words) =>
        Command.Of(2, 0, [.. words.Select(static word => Encoding.Latin1.GetBytes(word))]);

    public string Run(params IEnumerable<string> words) => Run(CommandOf(words));

    /// <summary>Runs a script with the key k.</summary>
    public string Evaluate(string script) => Run("run", script, "1", "k", "");

    /// <summary>The work of a change, whose result is discarded.</summary>
    public long StepsOf(ReadOnlyMemory<byte> change)
    {
        var before = _state;
        Run(new Command(change.ToArray()));
        _state = before;
        return Steps;
    }

    public string Run(Command change)
    {
        var edit = new RegisterEdit(_state, now: 0) { Halvings = change.Arguments.Halvings };
        var output = new AnswerBuffer(RespLimits.AnswerBytesMax);
        if (RedisChanges.TryRun(edit, change.Arguments, output, out var outcome))
        {
            _state = _state with { Payload = edit.Result(outcome).Payload };
        }
        Steps = edit.Steps;
        return Encoding.Latin1.GetString(outcome.Span).TrimEnd();
    }
}
