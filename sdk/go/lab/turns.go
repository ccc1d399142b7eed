package lab

// turns lets goroutines run one at a time, in an order that depends on nothing but what they do.
type turns struct {
	ready   []*goroutine
	waiting []*goroutine
	// idle ones have done their work. They are used again, for their stacks have grown already.
	idle []*goroutine
	// running has the turn; nil between events.
	running *goroutine
	// over is told when a goroutine waits or has done its work.
	over chan struct{}
}

type goroutine struct {
	// turn is told when the goroutine may run.
	turn chan struct{}
	work func()
	// until says what it waits for.
	until func() bool
}

func (t *turns) start(work func()) {
	var g *goroutine
	if last := len(t.idle) - 1; last >= 0 {
		g, t.idle = t.idle[last], t.idle[:last]
	} else {
		g = &goroutine{turn: make(chan struct{})}
		go t.live(g)
	}
	g.work = work
	t.ready = append(t.ready, g)
}

func (t *turns) live(g *goroutine) {
	for range g.turn {
		g.work()
		t.idle = append(t.idle, g)
		t.over <- struct{}{}
	}
}

// wait lets others run until the condition holds.
func (t *turns) wait(until func() bool) {
	// Whoever runs first after an event may change what the next one has waited for.
	for !until() {
		g := t.running
		if g == nil {
			panic("lab: cannot wait inside the server's startup function or an `Until` " +
				"condition. Move the code that waits into a goroutine started with `Node.Go`")
		}
		g.until = until
		t.waiting = append(t.waiting, g)
		t.over <- struct{}{}
		<-g.turn
	}
}

// run returns when all goroutines wait or have ended.
func (t *turns) run() {
	for t.wake(); len(t.ready) > 0; t.wake() {
		for len(t.ready) > 0 {
			t.running, t.ready = t.ready[0], t.ready[1:]
			t.running.turn <- struct{}{}
			<-t.over
		}
		t.running = nil
	}
}

// wake makes those goroutines ready whose condition holds.
func (t *turns) wake() {
	still := t.waiting[:0]
	for _, g := range t.waiting {
		if g.until() {
			t.ready = append(t.ready, g)
		} else {
			still = append(still, g)
		}
	}
	clear(t.waiting[len(still):])
	t.waiting = still
}
