using Synod.Server.Actions;

namespace Synod.Server.Tests.Actions;

/// <summary>Runs client commands, and keeps what they print.</summary>
public abstract class ClientCommandTest : IDisposable
{
    protected StringWriter OutputWriter { get; } = new();

    protected StringWriter ErrorWriter { get; } = new();

    protected string Output => OutputWriter.ToString().ReplaceLineEndings("\n");

    protected string Error => ErrorWriter.ToString().ReplaceLineEndings("\n");

    public void Dispose()
    {
        OutputWriter.Dispose();
        ErrorWriter.Dispose();
        GC.SuppressFinalize(this);
    }

    private protected ClientActions Actions(params Uri[] endpoints) =>
        new(endpoints, TimeSpan.FromSeconds(30), OutputWriter, ErrorWriter);
}
