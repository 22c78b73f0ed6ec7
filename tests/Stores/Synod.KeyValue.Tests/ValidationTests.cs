using Synod.Contracts.Memory;
using Synod.KeyValue.Commands;
using Synod.KeyValue.Reads;

namespace Synod.KeyValue.Tests;

/// <summary>Validation of commands before they are proposed.</summary>
public class ValidationTests
{
    private static readonly CommandLimits Limits = CommandLimits.Default;

    private static StoreError Validate(Operation operation) =>
        CommandValidation.Validate(operation.ToCommand(), Limits);

    private static Operation[] Puts(int count, string prefix = "k") =>
        Enumerable.Range(0, count).Select(i => (Operation)new Put($"{prefix}{i}")).ToArray();

    [Fact]
    public void Operations_up_to_the_limit_are_accepted_and_one_more_is_refused()
    {
        Assert.Equal(128, Limits.TransactionOperationsMax);
        Assert.Equal(StoreError.None, Validate(new Txn(Puts(128))));
        Assert.Equal(StoreError.TooManyOperations, Validate(new Txn(Puts(129))));
        Assert.Equal(StoreError.TooManyOperations, Validate(new Txn([], [], Puts(129))));
        var comparison = new Is("a", ComparisonTarget.Version, ComparisonResult.Equal);
        var comparisons = Enumerable.Repeat(comparison, 129).ToArray();
        Assert.Equal(StoreError.TooManyOperations, Validate(new Txn(comparisons, [], [])));
        Assert.Equal(StoreError.None, Validate(new Txn(comparisons[1..], Puts(128), Puts(128))));
    }

    [Fact]
    public void A_nested_transaction_gets_the_rest_of_its_parents_limit()
    {
        Assert.Equal(StoreError.None, Validate(new Txn([new Txn(new Put("n")), .. Puts(126)])));
        Assert.Equal(StoreError.TooManyOperations, Validate(new Txn([new Txn(new Put("n")), .. Puts(127)])));
        Assert.Equal(StoreError.None, Validate(new Txn(new Txn(Puts(127)))));
        Assert.Equal(StoreError.TooManyOperations, Validate(new Txn(new Txn(Puts(128)))));
        // Nested transactions are not added up.
        Assert.Equal(StoreError.None, Validate(new Txn(new Txn(Puts(126)), new Txn(Puts(126, "m")))));
    }

    [Fact]
    public void The_limit_of_operations_also_limits_the_nesting()
    {
        Operation chain = new Put("a");
        for (var depth = 0; depth < 128; depth++)
        {
            chain = new Txn(chain);
        }
        Assert.Equal(StoreError.None, Validate(chain));
        Assert.Equal(StoreError.TooManyOperations, Validate(new Txn(chain)));
    }

    [Fact]
    public void Apply_refuses_nesting_that_would_overflow_the_stack()
    {
        byte[] command =
            [1, .. Enumerable.Repeat(new byte[] { 3, 0, 1, 0 }, 300_000).SelectMany(level => level), 1, 0, 1, 97, 0];
        var store = new TestStore();
        Assert.Equal("error Malformed @1", TestStore.Answer(store.Run(command)));
        Assert.Equal(StoreError.TooManyOperations, CommandValidation.Validate(command, Limits));
    }

    [Fact]
    public void Requests_up_to_the_limit_are_accepted_and_one_more_byte_is_refused()
    {
        Assert.Equal(1_572_864, Limits.RequestBytesMax);
        var command = new Put("k", new string('v', 1_572_000)).ToCommand();
        var room = Limits.RequestBytesMax - command.Length;
        command = new Put("k", new string('v', 1_572_000 + room)).ToCommand();
        Assert.Equal(Limits.RequestBytesMax, command.Length);
        Assert.Equal(StoreError.None, CommandValidation.Validate(command, Limits));
        command = new Put("k", new string('v', 1_572_001 + room)).ToCommand();
        Assert.Equal(StoreError.RequestTooLarge, CommandValidation.Validate(command, Limits));
    }

    [Fact]
    [Trait("Category", "Slow")]
    public void Apply_refuses_values_that_no_slab_can_contain()
    {
        var store = new TestStore();
        Assert.Equal("error RequestTooLarge @1", store.Answer(new Put("k", new string('v', SlabRef.LengthMax + 1))));
        Assert.Equal("put - @2", store.Answer(new Put("k", new string('v', SlabRef.LengthMax - 15))));
    }

    [Fact]
    public void Keys_must_not_be_empty_anywhere()
    {
        Assert.Equal(StoreError.KeyNotProvided, Validate(new Put("")));
        Assert.Equal(StoreError.KeyNotProvided, Validate(new Delete("", "z")));
        Assert.Equal(StoreError.KeyNotProvided, Validate(new Txn(new Get("", "z"))));
        Assert.Equal(StoreError.KeyNotProvided, Validate(new Txn([], [], [new Txn(new Put(""))])));
        var compare = new Is("", ComparisonTarget.Version, ComparisonResult.Equal);
        Assert.Equal(StoreError.KeyNotProvided, Validate(new Txn([compare], [], [])));
    }

    [Fact]
    public void Contradictory_puts_are_refused()
    {
        Assert.Equal(StoreError.ValueProvided, Validate(new Put("a", "v", 0, false, true)));
        Assert.Equal(StoreError.LeaseProvided, Validate(new Put("a", "", 5, false, false, true)));
        Assert.Equal(StoreError.ValueProvided, Validate(new Txn(new Put("a", "v", 5, false, true, true))));
        Assert.Equal(StoreError.None, Validate(new Put("a", "", 0, false, true, true)));
    }

    [Fact]
    public void Unknown_sort_orders_are_refused()
    {
        Assert.Equal(StoreError.InvalidSortOption, Validate(new Txn(new Get("a") { Order = (SortOrder)3 })));
        Assert.Equal(StoreError.InvalidSortOption, Validate(new Txn(new Get("a") { Target = (SortTarget)5 })));
    }

    [Fact]
    public void An_empty_operation_is_refused_with_the_error_KeyNotFound() =>
        Assert.Equal(StoreError.KeyNotFound, Validate(new Txn(new Nothing())));

    [Fact]
    public void A_range_outside_a_transaction_is_malformed()
    {
        Assert.Equal(StoreError.Malformed, Validate(new Get("a")));
        Assert.Equal(StoreError.Malformed, Validate(new Nothing()));
        Assert.Equal(StoreError.Malformed, Validate(new Txn(new CompactAt(1))));
    }

    [Theory]
    [MemberData(nameof(CommandFuzzTests.Reserved), MemberType = typeof(CommandFuzzTests))]
    public void Reserved_kinds_are_refused(byte kind) =>
        Assert.Equal(StoreError.Malformed, CommandValidation.Validate([1, kind, 1, 1], Limits));
}
