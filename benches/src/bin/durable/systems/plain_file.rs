//! The baselines: checksummed batches that are written to a file and synced. The file is either
//! preallocated, or grows like that of a store that keeps all its data.

use std::fs::{self, File};
use std::io::{self, BufReader, Read};
use std::os::unix::fs::FileExt;

use crate::group::{Database, Event};
use crate::load::{Job, Outcome, Task};

/// The size of the preallocated file. Appends wrap around at its end.
const LENGTH: usize = 64 << 20;
/// The size of a batch header: the payloads' total length, their checksum, and the length of each.
const HEAD: usize = 12;

pub(crate) struct PlainFile<const GROWS: bool> {
    file: File,
    length: u64,
    offset: u64,
    frame: Vec<u8>,
}

impl<const GROWS: bool> Database for PlainFile<GROWS> {
    fn open(job: &Job) -> Outcome<Self> {
        let path = job.directory.join("events");
        let file = if job.task == Task::Read {
            File::open(path)?
        } else {
            fs::create_dir_all(&job.directory)?;
            let file = File::create_new(path)?;
            let length = match job.task {
                // In the worst case each event is its own batch. Zeros mark the end.
                Task::Load => (job.count + 1) * (job.bytes + HEAD),
                _ if GROWS => 0,
                _ => LENGTH,
            };
            let zeros = vec![0; 1 << 20];
            for at in 0..length.div_ceil(zeros.len()) {
                file.write_all_at(&zeros, (at * zeros.len()) as u64)?;
            }
            file.sync_all()?;
            file
        };
        Ok(Self {
            length: file.metadata()?.len(),
            file,
            offset: 0,
            frame: Vec::new(),
        })
    }

    fn commit(&mut self, group: &[Event]) -> Outcome {
        let Some(first) = group.first() else {
            return Ok(());
        };
        self.frame.clear();
        self.frame.resize(HEAD, 0);
        for event in group {
            self.frame.extend_from_slice(&event.payload);
        }
        let payloads = &self.frame[HEAD..];
        let head = [
            payloads.len() as u32,
            crc32c::crc32c(payloads),
            first.payload.len() as u32,
        ];
        for (place, part) in self.frame.chunks_exact_mut(4).zip(head) {
            place.copy_from_slice(&part.to_le_bytes());
        }
        if !GROWS && self.offset + self.frame.len() as u64 > self.length {
            self.offset = 0;
        }
        self.file.write_all_at(&self.frame, self.offset)?;
        self.file.sync_data()?;
        self.offset += self.frame.len() as u64;
        Ok(())
    }

    fn read(&mut self, mut see: impl FnMut(&[u8])) -> Outcome {
        let mut file = BufReader::new(&self.file);
        loop {
            let mut head = [[0; 4]; 3];
            for part in &mut head {
                file.read_exact(part)?;
            }
            let [length, checksum, each] = head.map(u32::from_le_bytes);
            if length == 0 {
                return Ok(());
            }
            self.frame.resize(length as usize, 0);
            file.read_exact(&mut self.frame)?;
            if crc32c::crc32c(&self.frame) != checksum {
                return Err(io::Error::from(io::ErrorKind::InvalidData).into());
            }
            self.frame.chunks_exact(each as usize).for_each(&mut see);
        }
    }
}
