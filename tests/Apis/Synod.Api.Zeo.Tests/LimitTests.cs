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
        var open = new ClientTransaction(1, default, TransactionInfo.None, 0, new TransactionBudget(1 << 20));
        Assert.Equal(allowed, Enumerable.Range(0, allowed).Count(_ => open.TryCount(bytes)));
        Assert.True(open.TryCount(0)); // A chunk of a blob.
        Assert.False(open.TryCount(bytes));
        Assert.Contains(limit, open.Problem, StringComparison.Ordinal);
    }

    [Fact]
    public void Of_two_transactions_that_fit_only_alone_one_is_not_refused()
    {
        var budget = new TransactionBudget(64 << 20);
        ClientTransaction Open() => new(1, default, TransactionInfo.None, 0, budget) { Pieces = 1 };
        List<ClientTransaction> both = [Open(), Open()];
        for (var objects = 0; objects < 100_000; objects++)
        {
            both.ForEach(open => open.TryCount(100));
        }
        Assert.Single(both, open => open.Problem is null);
    }

    [Fact]
    public void A_refused_transaction_keeps_no_data_and_a_small_one_needs_no_budget()
    {
        var budget = new TransactionBudget(1 << 20);
        Assert.True(budget.TryChange(0, 1 << 30) && budget.TryChange(0, 1 << 18));
        var info = TransactionInfo.None with { Description = new byte[100] };
        var open = new ClientTransaction(1, default, info, 0, budget);
        Assert.True(open.TryCount(1_000));
        open.Operations.Store(1, 0, new byte[20_000]);
        Assert.False(open.TryCount(open.Operations.Length));
        Assert.Equal(0, open.Operations.Length + open.Info.Description.Length);
    }

    [Fact]
    [Trait("Category", "Slow")]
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
