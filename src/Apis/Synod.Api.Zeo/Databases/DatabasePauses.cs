using Synod.Engine.Apply;
using Synod.Engine.Requests;
using Synod.Objects;

namespace Synod.Api.Zeo.Databases;

/// <summary>Runs loads and other short queries while a long vote or commit pauses.</summary>
internal sealed class DatabasePauses : PauseService
{
    private bool _mayChangeLoads;

    public override void Expect(ReadOnlySpan<byte> command) =>
        _mayChangeLoads |= ObjectDatabase.MayChangeLoads(command);

    public override bool Admits(QueryRequest read) =>
        read is ObjectQuery { MayRunInPause: true } && !(read.Linearizable && _mayChangeLoads);
}
