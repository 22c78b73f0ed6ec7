using Synod.Engine.Requests;

namespace Synod.Engine.Apply;

/// <summary>
/// What a <see cref="StateMachineService"/> does in the pauses of one long command. By default, everything waits.
/// Another member may have applied and acknowledged the expected commands, so no answer may contradict them.
/// </summary>
internal class PauseService
{
    /// <summary>Names the running command, and then each later one that is chosen. It can be malformed.</summary>
    public virtual void Expect(ReadOnlySpan<byte> command)
    {
    }

    /// <summary>Whether a read can run now. All commands that a linearizable one must see are expected.</summary>
    public virtual bool Admits(QueryRequest read) => false;

    /// <summary>The same for a question to the leader.</summary>
    public virtual bool Admits(ReadOnlyMemory<byte> question) => false;

    /// <inheritdoc cref="StateMachineService.Answer"/>
    public virtual ReadOnlyMemory<byte> Answer(ReadOnlyMemory<byte> question) => default;

    /// <summary>Called once in each pause. The engine knows no later time than that of the last batch.</summary>
    public virtual void Turn()
    {
    }
}
