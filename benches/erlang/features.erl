%% The cluster rows of benches/features on Erlang/OTP, with gen_server, global and pg.
%%
%% `main` reads one command from each line of its input. It prints a line of JSON, and then "checked".
%% Its first argument is the length of a measured run in milliseconds. The second is the name of the
%% other node, if there is one.
-module(features).
-behaviour(gen_server).
-export([main/1, far/0, start_rooms/2, start_topic/1, start_group/1, activate/2]).
-export([init/1, handle_call/3, handle_cast/2, handle_info/2]).

-define(WORD, <<"a word of 18 bytes">>).

%% The other node. It exits when its input closes.
far() ->
    {ok, _} = pg:start(pg),
    io:format("ready~n"),
    eof = io:get_line(""),
    halt().

main([Millis]) ->
    persistent_term:put(run_micros, 1000 * list_to_integer(Millis)),
    start_keys(),
    loop(node());
main([Millis, Name]) ->
    persistent_term:put(run_micros, 1000 * list_to_integer(Millis)),
    {ok, _} = pg:start(pg),
    Far = list_to_atom(Name),
    pong = net_adm:ping(Far),
    ok = global:sync(),
    start_rooms(near, 1000),
    ok = erpc:call(Far, ?MODULE, start_rooms, [far, 1000]),
    [ok = erpc:call(Far, ?MODULE, start_topic, [Count]) || Count <- [1, 1000]],
    [ok = erpc:call(Far, ?MODULE, start_group, [Count]) || Count <- [4, 1000]],
    loop(Far).

loop(Far) ->
    case io:get_line("") of
        eof -> halt();
        Line ->
            {_, Monitor} = spawn_monitor(fun() -> row(Far, [word(Word) || Word <- string:lexemes(Line, " \n")]) end),
            receive
                {'DOWN', Monitor, _, _, normal} -> io:format("checked~n"), loop(Far);
                {'DOWN', Monitor, _, _, Reason} -> io:format(standard_error, "~P~n", [Reason, 20]), halt(1)
            end
    end.

word(Text) ->
    try list_to_integer(Text) catch error:badarg -> list_to_atom(Text) end.

%% The actor of all rows.

init(_) -> {ok, 0}.

handle_call({length, Word}, _, Total) -> {reply, byte_size(Word), Total};
handle_call({echo, Load}, _, Total) -> {reply, Load, Total};
handle_call(take, _, Total) -> {reply, Total, 0}.

handle_cast({add, Word}, Total) -> {noreply, Total + byte_size(Word)};
handle_cast({put, Load}, Total) -> {noreply, Total + weight(Load)}.

handle_info({line, Line}, Total) -> {noreply, Total + byte_size(Line)};
handle_info({finish, To}, Total) -> To ! {heard, Total}, {noreply, 0}.

start() ->
    {ok, Pid} = gen_server:start(?MODULE, [], []),
    Pid.

start_rooms(Where, Count) ->
    start_keys(),
    [yes = global:register_name({Where, Key}, start()) || Key <- [one | lists:seq(0, Count - 1)]],
    ok.

%% The cheapest way to start an actor at its first call: one process of the node owns a table, and passes each call on.
start_keys() ->
    register(keys, spawn(fun() -> keys(ets:new(keys, [])) end)).

keys(Table) ->
    receive
        {'$gen_call', From, {Key, Request}} ->
            Pid = case ets:lookup(Table, Key) of
                [{_, Known}] -> Known;
                [] ->
                    New = proc_lib:spawn(fun() -> gen_server:enter_loop(?MODULE, [], 0) end),
                    ets:insert(Table, {Key, New}),
                    New
            end,
            Pid ! {'$gen_call', From, Request},
            keys(Table)
    end.

%% The way of the standard library, which takes a lock on all nodes.
activate(Key, Request) ->
    {ok, Pid} = gen_server:start({global, Key}, ?MODULE, [], []),
    gen_server:call(Pid, Request).

%% As in Phoenix.PubSub, one copy goes to a relay of each node, which sends it to its local subscribers.
start_topic(Count) ->
    ok = pg:join({news, Count}, [start() || _ <- lists:seq(1, Count)]),
    yes = global:register_name({relay, Count}, spawn(fun() -> relay(Count) end)),
    ok.

relay(Count) ->
    receive
        {line, _} = Line -> [Pid ! Line || Pid <- pg:get_local_members({news, Count})];
        {finish, To} ->
            [Pid ! {finish, self()} || Pid <- pg:get_local_members({news, Count})],
            To ! {heard, heard(Count, 0)}
    end,
    relay(Count).

heard(0, Total) -> Total;
heard(Count, Total) -> receive {heard, Bytes} -> heard(Count - 1, Total + Bytes) end.

start_group(Count) ->
    pg:join({workers, Count}, [start() || _ <- lists:seq(1, Count)]).

%% A list of members takes linear time to read, so a caller gets a tuple that it does not have to copy.
members(Count) ->
    case pg:get_members({workers, Count}) of
        All when length(All) == Count -> persistent_term:put({workers, Count}, list_to_tuple(All));
        _ -> timer:sleep(10), members(Count)
    end.

%% Payloads, with the same items as in Rust. A struct is a map with atoms as keys.

load(text, Bytes) -> {text, #{author => <<"anna">>, body => binary:copy(<<"x">>, Bytes - 4)}};
load(Kind, Bytes) when Kind == vec; Kind == bytes -> {Kind, << <<(At * 151):8>> || At <- lists:seq(0, Bytes - 1) >>};
load(Kind, Bytes) -> {Kind, [item(Kind, Id, iolist_to_binary(io_lib:format("sku-~6..0b", [Id]))) || Id <- lists:seq(0, max(1, Bytes div 48) - 1)]}.

item(rows, Id, Sku) -> #{id => Id, sku => Sku, quantity => 3, price => 9.5};
item(json, Id, Sku) -> #{<<"id">> => Id, <<"sku">> => Sku, <<"quantity">> => 3, <<"price">> => 9.5};
item(tagged, Id, Sku) when Id rem 2 == 0 -> #{type => added, id => Id, sku => Sku, quantity => 3};
item(tagged, Id, Sku) -> #{type => priced, id => Id, sku => Sku, price => 9.5}.

weight({text, #{body := Body}}) -> byte_size(Body);
weight({_, All}) when is_binary(All) -> byte_size(All);
weight({_, All}) -> length(All).

%% Rows. A job runs about the given number of operations, and returns how many it ran.

row(_, [keyed, Where, Count]) ->
    measure(callers(Count, fun(Number) -> 18 = gen_server:call({global, {Where, Number rem 1000}}, {length, ?WORD}) end));
row(_, ['keyed-tell', Where]) ->
    measure(fun(Wanted) ->
        Ops = max(Wanted, 20000),
        repeat(0, Ops, fun(Number) -> gen_server:cast({global, {Where, Number rem 1000}}, {add, ?WORD}) end),
        Requests = [gen_server:send_request({global, {Where, Key}}, take) || Key <- lists:seq(0, 999)],
        Expected = 18 * Ops,
        Expected = lists:sum([element(2, gen_server:wait_response(Request, 60000)) || Request <- Requests]),
        Ops
    end);
row(Far, [first, Where, Count]) ->
    measure(activations(node_of(Where, Far), Count));
row(Far, [first, Where, global, Count]) ->
    Node = node_of(Where, Far),
    measure(callers(Count, fun(_) -> 18 = erpc:call(Node, ?MODULE, activate, [fresh(), {length, ?WORD}]) end));
row(_, [many, _, Count]) ->
    report(activations(node(), 50), Count);
row(_, [named, Where, Count]) ->
    measure(callers(Count, fun(_) -> 18 = gen_server:call({global, {Where, one}}, {length, ?WORD}) end));
row(_, ['named-tell', Where]) ->
    measure(casts({global, {Where, one}}, {add, ?WORD}, 18));
row(_, [fanout, _, Subscribers, Bytes]) ->
    Line = {line, binary:copy(<<"x">>, Bytes)},
    measure(fun(Wanted) ->
        Lines = (Wanted + Subscribers - 1) div Subscribers,
        repeat(0, Lines, fun(_) -> global:send({relay, Subscribers}, Line) end),
        global:send({relay, Subscribers}, {finish, self()}),
        Expected = Lines * Bytes * Subscribers,
        Expected = heard(1, 0),
        Lines * Subscribers
    end);
row(_, [group, _, Count]) ->
    members(Count),
    measure(callers(64, fun(Number) ->
        Worker = element(1 + Number rem Count, persistent_term:get({workers, Count})),
        18 = gen_server:call(Worker, {length, ?WORD})
    end));
row(_, [send, Where, Kind, Bytes]) ->
    Load = load(Kind, Bytes),
    measure(casts(global:whereis_name({Where, one}), {put, Load}, weight(Load)));
row(_, [echo, Where, Kind, Bytes]) ->
    Load = load(Kind, Bytes),
    put(load, Load),
    measure(fun(Ops) ->
        repeat(0, Ops, fun(_) -> put(load, gen_server:call({global, {Where, one}}, {echo, get(load)}, 60000)) end),
        Ops
    end),
    Load = get(load).

node_of(near, _) -> node();
node_of(far, Far) -> Far.

fresh() -> <<"new-", (integer_to_binary(erlang:unique_integer([positive])))/binary>>.

activations(Node, Count) ->
    callers(Count, fun(_) -> 18 = gen_server:call({keys, Node}, {fresh(), {length, ?WORD}}, 60000) end).

casts(Server, Message, Weight) ->
    fun(Ops) ->
        repeat(0, Ops, fun(_) -> gen_server:cast(Server, Message) end),
        Expected = Weight * Ops,
        Expected = gen_server:call(Server, take, 60000),
        Ops
    end.

%% Measuring.

repeat(End, End, _) -> ok;
repeat(Number, End, Body) -> Body(Number), repeat(Number + 1, End, Body).

callers(Count, Body) ->
    fun(Wanted) ->
        Each = (Wanted + Count - 1) div Count,
        Callers = [spawn_monitor(fun() -> repeat(Caller * Each, (Caller + 1) * Each, Body) end) || Caller <- lists:seq(0, Count - 1)],
        [receive {'DOWN', Monitor, _, _, Reason} -> normal = Reason end || {_, Monitor} <- Callers],
        Each * Count
    end.

measure(Job) ->
    calibrate(Job, 2 * Job(1), persistent_term:get(run_micros)).

calibrate(Job, Wanted, Target) ->
    case timer:tc(Job, [Wanted]) of
        {Took, Ops} when Took > Target div 8 -> report(Job, max(3, Ops * Target div Took));
        {_, Ops} -> calibrate(Job, 4 * Ops, Target)
    end.

%% The driver reads the CPU time of both nodes after "begin", and answers with an empty line.
report(Job, Wanted) ->
    Before = resident(),
    io:format("begin~n"),
    "\n" = io:get_line(""),
    {Took, Ops} = timer:tc(Job, [Wanted]),
    io:format("{\"ops\":~b,\"wall_ns\":~.1f,\"resident_bytes\":~b}~n", [Ops, 1000 * Took / Ops, (resident() - Before) div Ops]).

%% The resident size in bytes, or 0 on a system without Linux's /proc.
resident() ->
    case file:open("/proc/self/status", [read, raw]) of
        {ok, File} ->
            {ok, Text} = file:read(File, 8192),
            ok = file:close(File),
            {match, [Kilobytes]} = re:run(Text, "VmRSS:\\s*(\\d+)", [{capture, all_but_first, list}]),
            1024 * list_to_integer(Kilobytes);
        {error, _} -> 0
    end.
