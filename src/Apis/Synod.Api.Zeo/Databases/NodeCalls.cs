using Synod.Contracts;
using Synod.Engine.Requests;
using Synod.Objects;

namespace Synod.Api.Zeo.Databases;

/// <summary>A read of the database, on the thread that also reports its events.</summary>
/// <param name="linearizable">Whether it must see every transaction that was committed anywhere before.</param>
/// <param name="run">Reads.</param>
/// <param name="fail">Called instead if the read is not possible.</param>
internal sealed class ObjectQuery(bool linearizable, Action<ObjectDatabase> run, Action<Failure> fail)
    : QueryRequest(linearizable)
{
    /// <summary>Whether it is right although a paused commit has written revisions ahead of its step.</summary>
    public bool MayRunInPause { get; init; }

    /// <inheritdoc/>
    public override void Run(IStateMachine state) => run((ObjectDatabase)state);

    /// <inheritdoc/>
    public override void Fail(Failure failure) => fail(failure);
}

/// <summary>A command for the database.</summary>
/// <param name="command">The command.</param>
/// <param name="applied">Called with its outcome.</param>
/// <param name="fail">Called instead if the outcome is not known, or the command was not carried out.</param>
internal sealed class ObjectCommand(ReadOnlyMemory<byte> command, Action<Outcome> applied, Action<Failure> fail)
    : CommandRequest(command)
{
    /// <inheritdoc/>
    public override void Applied(Outcome outcome, IStateMachine state) => applied(outcome);

    /// <inheritdoc/>
    public override void Fail(Failure failure) => fail(failure);
}
