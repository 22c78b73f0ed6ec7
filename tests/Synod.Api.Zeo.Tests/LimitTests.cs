using System.IO.Pipelines;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.Logging.Abstractions;
using Synod.Api.Zeo.Connections;
using Synod.Engine;
using Synod.Objects.Storage;

namespace Synod.Api.Zeo.Tests;

/// <summary>One client cannot take the memory of the servers.</summary>
public sealed class LimitTests
{
    [Theory]
    [InlineData(18, ClientTransaction.OperationsMax, "objects")]
    [InlineData(ClientTransaction.BytesMax / 4, 4, "bytes")]
    public void A_transaction_has_a_limit_of_objects_and_of_bytes(int bytes, int allowed, string limit)
    {
        var open = new ClientTransaction(1, default, TransactionInfo.None, 0);
        Assert.Equal(allowed, Enumerable.Range(0, allowed).Count(_ => open.TryCount(bytes)));
        Assert.True(open.TryCount(0)); // A chunk of a blob.
        Assert.False(open.TryCount(bytes));
        Assert.Contains(limit, open.Problem, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_client_that_neither_sends_nor_takes_its_answers_is_disconnected()
    {
        await using var api = new ZeoApi(new Dictionary<string, StateMachineNode>(), [], NullLoggerFactory.Instance);
        await using var connection = new HalfClosedConnection();
        await api.ServeAsync(connection).WaitAsync(TimeSpan.FromMinutes(1));
        Assert.True(connection.IsAborted);
    }

    private sealed class HalfClosedConnection : DefaultConnectionContext, IDuplexPipe
    {
        private readonly Pipe _answers = new(new PipeOptions(pauseWriterThreshold: 1, resumeWriterThreshold: 1));

        public HalfClosedConnection() => Transport = this;

        public PipeReader Input { get; } = PipeReader.Create(Stream.Null);

        public PipeWriter Output => _answers.Writer;

        public bool IsAborted { get; private set; }

        public override void Abort(ConnectionAbortedException abortReason)
        {
            IsAborted = true;
            _answers.Reader.Complete();
        }
    }
}
