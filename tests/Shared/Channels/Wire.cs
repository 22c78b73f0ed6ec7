using System.IO.Pipelines;
using Microsoft.AspNetCore.Connections;

namespace Synod.Testing;

/// <summary>A connection without the buffers of the operating system.</summary>
internal sealed class Wire : IDuplexPipe
{
    public Wire() => Connection = new Context(this) { Transport = this };

    public ConnectionContext Connection { get; }

    /// <summary>From the client to the node.</summary>
    public Pipe Input { get; } = new(new(useSynchronizationContext: false));

    public Pipe Output { get; } = new(new(useSynchronizationContext: false));

    public bool IsReset { get; private set; }

    PipeReader IDuplexPipe.Input => Input.Reader;

    PipeWriter IDuplexPipe.Output => Output.Writer;

    private sealed class Context(Wire wire) : DefaultConnectionContext
    {
        public override void Abort(ConnectionAbortedException abortReason) => wire.IsReset = true;
    }
}
